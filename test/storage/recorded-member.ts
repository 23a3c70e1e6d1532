import { onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { copiesRoot, type Image, imageOf } from './consistency/image.ts';
import { StoreRecorder } from './consistency/store-recorder.ts';
import { checkDirectory, never } from './consistency/verdict.ts';
import { LevelDbMachine } from './leveldb-machine.ts';
import { asked, entriesAfter, genesis } from './samples.ts';

/** A running member of term 1, with the states that it has acknowledged. It is removed after the test. */
export class RecordedMember {
  readonly machine: LevelDbMachine;
  recorder: StoreRecorder;

  private constructor(machine: LevelDbMachine, recorder: StoreRecorder) {
    this.machine = machine;
    this.recorder = recorder;
  }

  static async with(log: 'LevelDB' | 'segments'): Promise<RecordedMember> {
    const directory = temporaryDirectory({ parent: copiesRoot });
    const machine = new LevelDbMachine(directory, { log, levelMax: 3, after: never });
    onTestFinished(() => machine.remove());
    const { store } = await machine.open();
    await asked((done) => store.form(genesis, done));
    const recorder = new StoreRecorder(store);
    await recorder.write({ hardState: { term: 1, votedFor: 'a/1' } });
    return new RecordedMember(machine, recorder);
  }

  get image(): Image {
    return imageOf(this.machine.dataDir);
  }

  /** One write of `count` entries. */
  append(bytes: number, count = 1): Promise<void> {
    return this.recorder.write({ entries: entriesAfter(this.recorder.last, count, { bytes }) });
  }

  raiseLevel(level: number): Promise<void> {
    return asked((done) => this.recorder.store.raiseLevel(level, done));
  }

  async restart(...options: Parameters<LevelDbMachine['open']>): Promise<void> {
    await this.machine.stop();
    this.recorder = new StoreRecorder((await this.machine.open(...options)).store, this.recorder.expected);
  }

  /** Stops the member. The result has the watermark from before that, so the log must notice a loss by itself. */
  async crash(): Promise<Image> {
    const watermarks = [...this.image].filter(([path]) => path.startsWith('watermark'));
    await this.machine.stop();
    return new Map([...this.image, ...watermarks]);
  }

  /** The kind of the verdict on `image`, or the text of a violation. */
  async verdictOn(image: Image, expected = this.recorder.expected): Promise<string> {
    const verdict = await checkDirectory(image, { image: this.image, expected });
    return verdict.kind === 'violation' ? verdict.what : verdict.kind;
  }
}
