import { type HolderView, processOf } from './parties.ts';

/** One request in the queue of one lock. */
export interface KnownWait {
  readonly name: string;
  /** See `requestKeyOf`. */
  readonly request: string;
  readonly session: number;
  /** See `processOf`. Until the queue is read, it is the session. */
  readonly process: number;
  /** Undefined until the queue is read, because events do not tell it. */
  readonly owner: string | null | undefined;
  readonly since: number;
}

/** What the known waits may lack. */
interface Gaps {
  /** Locks whose queues may have further requests. */
  readonly doubted: readonly string[];
  /** Whether a queue is so long that no read tells the owners at its end. */
  readonly hasHiddenOwners: boolean;
}

/** Finds the locks for which a request, an owner or a process waits. */
export class WaitIndex {
  readonly hasHiddenOwners: boolean;
  readonly #doubted: readonly string[];
  readonly #byRequest = new Map<string, KnownWait[]>();
  readonly #byOwner = new Map<KnownWait['owner'], KnownWait[]>();
  readonly #byProcess = new Map<number, KnownWait[]>();

  constructor(all: readonly KnownWait[], { doubted, hasHiddenOwners }: Gaps) {
    this.#doubted = doubted;
    this.hasHiddenOwners = hasHiddenOwners;
    for (const wait of all) {
      this.#byRequest.getOrInsert(wait.request, []).push(wait);
      this.#byOwner.getOrInsert(wait.owner, []).push(wait);
      this.#byProcess.getOrInsert(wait.process, []).push(wait);
    }
  }

  /** The locks with requests whose owners only a read would tell, and the time of the oldest such request. The oldest first. */
  get unread(): readonly Pick<KnownWait, 'name' | 'since'>[] {
    const found = new Map(this.#doubted.map((name) => [name, { name, since: 0 }]));
    for (const wait of this.#byOwner.get(undefined) ?? []) found.getOrInsert(wait.name, wait);
    return [...found.values()].sort((a, b) => a.since - b.since);
  }

  locksOfRequest(request: string): readonly string[] {
    return namesOf(this.#byRequest.get(request));
  }

  /** Only those whose queues have been read. */
  locksOfOwner(owner: string): readonly string[] {
    return namesOf(this.#byOwner.get(owner));
  }

  /**
   * A wait of the process of this holder, where the lack of an owner on either side leaves open whether it is the same task.
   * The oldest such wait, and one for `held` only if there is no other.
   */
  waitOfProcess(holder: HolderView, held: string): KnownWait | undefined {
    const processes = [...new Set([holder.session, processOf(holder)])];
    const waits = processes.flatMap((process) => this.#byProcess.get(process) ?? []);
    const open = holder.owner === null ? waits : waits.filter(({ owner }) => owner === null);
    const isBefore = (one: KnownWait, other: KnownWait): boolean => {
      if ((one.name === held) !== (other.name === held)) return other.name === held;
      return one.since === other.since ? one.name < other.name : one.since < other.since;
    };
    return open.length === 0 ? undefined : open.reduce((first, wait) => (isBefore(wait, first) ? wait : first));
  }
}

const namesOf = (waits: readonly KnownWait[] = []): readonly string[] => [...new Set(waits.map(({ name }) => name))];
