import type { LogWrite, MemberId, Persist, Restored, SnapshotHead } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import type { VirtualTime } from '../../src/testing/virtual-time.ts';
import type { CoreConditions } from './core-conditions.ts';
import { LogImage } from './log-image.ts';
import { assertRule } from './violation.ts';

/** The table after one applied entry. */
export interface Table {
  readonly head: SnapshotHead;
  /** The state of the test state machine at this entry. */
  readonly state: number;
}

/** Writes that are synced together: after a power loss, all of them or none exist. */
interface Batch {
  readonly writes: readonly LogWrite[];
  /** The table of a snapshot that is installed by `writes`. */
  readonly installs: Table | undefined;
  readonly done: () => void;
}

/**
 * The disk of one member. It outlives the process. After a power loss it has all acknowledged writes and a prefix of
 * the others.
 */
export class Disk {
  readonly #time: VirtualTime;
  readonly #stream: RandomStream;
  #speed: CoreConditions['disk'];
  readonly #log: LogImage;
  #table: Table;
  #batches: Batch[] = [];
  #isWriting = false;
  #checkpoint: Table | undefined;
  #stalledUntil = 0;
  #slowness = { writeMs: 0, until: 0 };
  /** Incremented at each power loss, so that older callbacks have no effect. */
  #life = 0;
  /** Incremented when the current write is scheduled again. */
  #attempt = 0;

  constructor(
    member: MemberId,
    { time, conditions, table }: { time: VirtualTime; conditions: CoreConditions; table: Table },
  ) {
    this.#time = time;
    this.#stream = new RandomStream(conditions.seed, `disk/${member}`);
    this.#speed = conditions.disk;
    this.#table = table;
    const hardState = { term: 0, votedFor: undefined };
    this.#log = new LogImage({ hardState, base: table.head.position, entries: [], checkpoint: table.head });
  }

  /** The log that would remain after a power loss at this moment. */
  get log(): LogImage {
    return this.#log;
  }

  get table(): Table {
    return this.#table;
  }

  get isWriting(): boolean {
    return this.#isWriting;
  }

  get restored(): Restored {
    return { ...this.#log.restored, checkpoint: this.#table.head };
  }

  /** Calls `done` when `persists` are durable. Writes complete in the order of the calls. */
  write(persists: readonly Persist[], installs: Table | undefined, done: () => void): void {
    this.#batches.push({ writes: persists.map(({ write }) => write), installs, done });
    this.#next();
  }

  /** Calls `done` when the table is durable, unless a snapshot is installed before that. */
  checkpoint(table: Table, done: () => void): void {
    const life = this.#life;
    const { position } = table.head;
    assertRule(
      this.#log.chainAt(position.index) === position.chain,
      'I16',
      () => `checkpoint ${position.index} above the durable log`,
    );
    this.#checkpoint = table;
    this.#time.at(this.#latency() * 2, () => {
      if (life !== this.#life || this.#checkpoint !== table) return;
      this.#checkpoint = undefined;
      this.#table = table;
      done();
    });
  }

  /** Delays all writes for `ms`. */
  stall(ms: number): void {
    this.#stalledUntil = this.#time.now + ms;
  }

  /** For the next `ms`, each write takes `writeMs` longer. */
  slowDown(writeMs: number, ms: number): void {
    this.#slowness = { writeMs, until: this.#time.now + ms };
  }

  /** Ends the current stall and prevents further ones. */
  stabilize(delay: number): void {
    this.#speed = { ...this.#speed, delay, jitter: delay / 10 };
    this.#stalledUntil = 0;
    this.slowDown(0, 0);
    this.#attempt += 1;
    this.#isWriting = false;
    this.#next();
  }

  /** Keeps a random prefix of the unfinished writes. An unfinished checkpoint is kept or lost. */
  losePower(): void {
    this.#life += 1;
    this.#attempt += 1;
    this.#isWriting = false;
    const kept = this.#stream.int(0, this.#batches.length);
    for (const batch of this.#batches.slice(0, kept)) this.#keep(batch);
    this.#batches = [];
    if (this.#checkpoint !== undefined && this.#stream.chance(0.5)) this.#table = this.#checkpoint;
    this.#checkpoint = undefined;
  }

  #next(): void {
    if (this.#isWriting || this.#batches.length === 0) return;
    this.#isWriting = true;
    this.#attempt += 1;
    const attempt = this.#attempt;
    this.#time.at(Math.max(this.#latency(), this.#stalledUntil - this.#time.now), () => {
      if (attempt !== this.#attempt) return;
      this.#isWriting = false;
      const batch = this.#batches.shift();
      if (batch === undefined) return;
      this.#keep(batch);
      batch.done();
      this.#next();
    });
  }

  #keep(batch: Batch): void {
    for (const write of batch.writes) {
      if (write.install !== undefined && batch.installs !== undefined) {
        this.#table = batch.installs;
        // The checkpoint was written next to the old table, which no longer exists.
        this.#checkpoint = undefined;
      }
      this.#log.write(write, false);
    }
  }

  #latency(): number {
    const addedMs = this.#time.now < this.#slowness.until ? this.#slowness.writeMs : 0;
    return addedMs + this.#speed.delay + this.#stream.exponential(this.#speed.jitter);
  }
}
