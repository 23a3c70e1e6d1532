import { LevelDbMachine } from '../leveldb-machine.ts';
import { asked, configuration, entriesAfter, genesis, start } from '../samples.ts';
import { type Image, imageOf } from './image.ts';
import { type ExpectedStates, StoreRecorder } from './store-recorder.ts';
import { never } from './verdict.ts';

/** A data directory that a real store has written, and the states that it has acknowledged. */
export interface SampleDirectory {
  readonly name: string;
  readonly image: Image;
  readonly expected: ExpectedStates;
  /** An older copy of the same directory. */
  readonly earlier: Image;
  /** The identity before the node joined a cluster. */
  readonly blankIdentity: Buffer;
}

/** The store that writes a sample. */
interface SampleContext {
  readonly machine: LevelDbMachine;
  readonly recorder: StoreRecorder;
  /** Takes the older copy. */
  readonly remember: () => void;
  /** Closes the store normally, and opens it again. */
  readonly restart: () => Promise<SampleContext>;
}

interface SampleScript {
  readonly name: string;
  /** Whether the store is closed normally, or stops after its last acknowledged write. */
  readonly ends: 'stopped' | 'crashed';
  readonly isSingleVoter?: boolean;
  readonly writeBufferBytes?: number;
  readonly populate: (context: SampleContext) => Promise<SampleContext>;
}

const termOne = { term: 1, votedFor: 'a/1' };
const rowsNamed = (from: number, count: number, bytes: number): Record<string, string> =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`row-${from + at}`, `${from + at};`.repeat(bytes / 4)]));

async function begin(context: SampleContext): Promise<SampleContext> {
  const { recorder, remember } = context;
  await recorder.write({ hardState: termOne });
  await recorder.write({ entries: entriesAfter(start, 1) });
  remember();
  await recorder.write({ entries: entriesAfter(recorder.last, 1) });
  await recorder.write({ entries: entriesAfter(recorder.last, 2) });
  return context;
}

const scripts: readonly SampleScript[] = [
  { name: 'a new log, cut off', ends: 'crashed', populate: begin },
  {
    name: 'a single voter, stopped',
    ends: 'stopped',
    isSingleVoter: true,
    populate: async (context) => {
      await begin(context);
      await context.recorder.checkpoint(context.recorder.at(2), { a: '1', b: '2' });
      await context.recorder.checkpoint(context.recorder.at(3), { b: undefined, c: '3' });
      await context.recorder.checkpoint(context.recorder.at(4), { d: '4' });
      return context;
    },
  },
  {
    name: 'a log after a restart, stopped',
    ends: 'stopped',
    populate: async (first) => {
      await begin(first);
      await first.recorder.checkpoint(first.recorder.at(2), { a: '1', b: '2' });
      const second = await first.restart();
      await second.recorder.write({ hardState: { term: 2, votedFor: 'b/1' } });
      await second.recorder.write({ entries: entriesAfter(second.recorder.last, 2, { term: 2 }) });
      await second.recorder.checkpoint(second.recorder.at(4), { a: 'one' });
      return second;
    },
  },
  {
    name: 'rotated logs and table files, stopped',
    ends: 'stopped',
    writeBufferBytes: 64 * 1024,
    populate: async (context) => {
      const { recorder, remember } = context;
      await recorder.write({ hardState: termOne });
      for (let round = 0; round < 18; round += 1) {
        await recorder.write({ entries: entriesAfter(recorder.last, 8, { bytes: 1_024 }) });
        if (round === 11) remember();
      }
      await recorder.checkpoint(recorder.at(40), rowsNamed(0, 80, 1_024));
      await recorder.checkpoint(recorder.at(100), rowsNamed(20, 30, 1_200));
      return context;
    },
  },
  {
    name: 'truncations and a prefix that is gone, cut off',
    ends: 'crashed',
    populate: async (context) => {
      const { recorder, remember } = context;
      await recorder.write({ hardState: termOne, entries: entriesAfter(start, 10) });
      const other = entriesAfter(recorder.at(4), 3, { term: 2 });
      await recorder.write({ hardState: { term: 2, votedFor: undefined }, truncateFrom: 5, entries: other });
      await recorder.checkpoint(recorder.at(5), { a: '1', b: '2' });
      await recorder.write({ base: recorder.at(3) });
      remember();
      await recorder.write({ hardState: { term: 3, votedFor: 'b/1' }, truncateFrom: 7 });
      await recorder.write({ entries: entriesAfter(recorder.last, 2, { term: 3 }) });
      return context;
    },
  },
  {
    name: 'a compacted log with leftovers, stopped',
    ends: 'stopped',
    populate: async (context) => {
      const { recorder, remember } = context;
      await recorder.write({ hardState: termOne, entries: entriesAfter(start, 200) });
      await recorder.checkpoint(recorder.at(180), rowsNamed(0, 12, 64));
      await recorder.write({ base: recorder.at(170) });
      remember();
      await recorder.write({ entries: entriesAfter(recorder.last, 2) });
      return context;
    },
  },
  {
    name: 'an installed snapshot, cut off',
    ends: 'crashed',
    populate: async (context) => {
      const { recorder, remember } = context;
      await begin(context);
      await recorder.checkpoint(recorder.at(2), { old: 'row' });
      const sender = await LevelDbMachine.make({ after: never });
      try {
        const { store } = await sender.open();
        await asked((done) => store.form(genesis, done));
        const other = new StoreRecorder(store);
        await other.write({ hardState: termOne, entries: entriesAfter(start, 30) });
        const rows = rowsNamed(0, 6, 64);
        await other.checkpoint(other.at(25), rows);
        const head = await recorder.receive(store);
        remember();
        // An open snapshot keeps the old table on the disk.
        recorder.store.readSnapshot();
        await recorder.install(head, rows);
        await recorder.write({ entries: entriesAfter(recorder.last, 2) });
        return context;
      } finally {
        await sender.remove();
      }
    },
  },
  {
    name: 'entries longer than a block, cut off',
    ends: 'crashed',
    populate: async (context) => {
      const { recorder, remember } = context;
      await recorder.write({ hardState: termOne, entries: entriesAfter(start, 1, { bytes: 40_000 }) });
      remember();
      // The header of a fragment needs 7 bytes. With only 3 left in the block, LevelDB writes padding.
      await recorder.write({ entries: entriesAfter(recorder.last, 1, { bytes: 25_151 }) });
      await recorder.write({ entries: entriesAfter(recorder.last, 1, { bytes: 70_000 }) });
      // The same for the log of the table.
      await recorder.checkpoint(recorder.at(1), { a: 'x'.repeat(32_521) });
      await recorder.checkpoint(recorder.at(2), { b: '2' });
      return context;
    },
  },
];

/** Writes all samples with real stores on a disk. */
export function makeSampleDirectories(names?: readonly string[]): Promise<readonly SampleDirectory[]> {
  return Promise.all(scripts.filter(({ name }) => names?.includes(name) ?? true).map(makeSampleDirectory));
}

async function makeSampleDirectory(script: SampleScript): Promise<SampleDirectory> {
  const { name, writeBufferBytes } = script;
  const machine = await LevelDbMachine.make({ after: never, ...(writeBufferBytes && { writeBufferBytes }) });
  try {
    const { store } = await machine.open();
    const blankIdentity = imageOf(machine.dataDir).get('identity.json') ?? Buffer.alloc(0);
    const [voter] = configuration.voters;
    const members = script.isSingleVoter ? { voters: voter ? [voter] : [], outgoing: [], learners: [] } : configuration;
    await asked((done) => store.form({ ...genesis, configuration: members }, done));
    let earlier = imageOf(machine.dataDir);
    const remember = (): void => {
      earlier = imageOf(machine.dataDir);
    };
    const contextOf = (recorder: StoreRecorder): SampleContext => ({
      machine,
      recorder,
      remember,
      restart: async () => {
        await machine.stop();
        return contextOf(new StoreRecorder((await machine.open()).store, recorder.expected));
      },
    });
    const { recorder } = await script.populate(contextOf(new StoreRecorder(store)));
    if (script.ends === 'stopped') {
      await machine.stop();
      recorder.stopped();
    }
    return { name, image: imageOf(machine.dataDir), expected: recorder.expected, earlier, blankIdentity };
  } finally {
    await machine.remove();
  }
}
