/**
 * What the server sends to the page, as JSON. The page imports this file, so it imports nothing. Times are in
 * milliseconds since 1970, by the clock of the server.
 */

/** The header that tells answers of the dashboard from those of a login or proxy in front of it. */
export const ownAnswerHeader = 'holdfast-dashboard';

/** When and how an answer was read. */
export interface AsOf {
  /** The time of the server. Ages are the difference to it, so that the clock of the browser does not matter. */
  readonly now: number;
  /** The last log entry that the answer includes. */
  readonly index: number;
  /**
   * The last moment at which the node knew a leader; `unknown` if that was before the dashboard started, or if the answer is
   * older. Null while it knows one: the answer is current then.
   */
  readonly staleSince: number | 'unknown' | null;
}

/** A process that holds a lock or waits for it. */
export interface Party {
  /** 0 for a lease, and for a sticky hold whose session has ended. */
  readonly session: number;
  readonly label: string;
  /** Null for a remote client. */
  readonly node: string | null;
  readonly owner: string | null;
  readonly since: number;
  /** `exclusive`, `read`, `upgradeable`, `write`, `worker` of partitions, or the permits of a semaphore such as `2 permits`. */
  readonly mode: string;
  readonly metadata: string | null;
  readonly sticky: boolean;
  readonly lease?: true;
}

export interface Holder extends Party {
  readonly token: number;
  /** About how many milliseconds are left of its lease or `maxHold`. */
  readonly expiresIn?: number;
  /** For how many milliseconds nobody gets the lock if this hold is lost. */
  readonly lockDelay?: number;
  /** The TTL of the session in milliseconds; null if the session has ended, or is not known. */
  readonly ttlMs: number | null;
}

export interface Waiter extends Party {
  /** Names the request in all its queues. */
  readonly request: string;
  readonly position: number;
  /** Null unless the request is not granted because its process is disconnected. */
  readonly disconnected: 'keeps-turn' | 'passed-over' | null;
}

/** Who waits or holds in a chain. */
export type ChainParty = Pick<Party, 'session' | 'label' | 'owner' | 'lease'>;

/** One request of a chain, and why it does not get one of its locks. */
export interface ChainStep {
  readonly waiter: ChainParty;
  readonly lock: string;
  readonly blocker: /** `holding`: how many holders are in the way. 1,000 means at least so many. */
    | { readonly kind: 'holder'; readonly holder: ChainParty; readonly holding: number }
    /** No holder excludes the request, but it is not its turn. */
    | { readonly kind: 'queue'; readonly ahead: ChainParty }
    | { readonly kind: 'delay' }
    /** The process of the waiter itself is. */
    | { readonly kind: 'disconnected' };
}

/** Why a request waits. Each step after the first is a request of the blocker before it. */
export interface Chain {
  readonly steps: readonly ChainStep[];
  /** How many steps are left out in the middle. */
  readonly skipped: number;
  /**
   * - `blocker`: the last blocker waits for nothing.
   * - `deadlock`: the chain leads into a cycle that no other holder can end.
   * - `cycle`: it leads into one that another holder can end.
   * - `cut`: it may go on, but that would take too many reads or steps.
   * - `no-owner`: the process of the last holder waits for `lock`, and only owners would tell whether in the same task.
   */
  readonly end:
    | { readonly kind: 'blocker' | 'deadlock' | 'cycle' | 'cut' }
    | { readonly kind: 'no-owner'; readonly lock: string };
}

/** The longest wait for one lock, and its cause. */
export interface LongWait {
  readonly name: string;
  readonly waiter: Waiter;
  /** All waiters for this lock, including `waiter`. */
  readonly waiting: number;
  /** The first holders. */
  readonly holders: readonly Holder[];
  /** The number of all holders that are shown anywhere, at most 1,000. */
  readonly holding: number;
  readonly lockDelay: number | null;
  readonly chain: Chain;
}

export interface ContendedLock {
  readonly name: string;
  /** Requests that had to wait. */
  readonly queued: number;
  /** Requests that ended without the lock: by a timeout, an abort or the end of their session. */
  readonly cancelled: number;
}

export interface Contention {
  /** The most contended ones. */
  readonly locks: readonly ContendedLock[];
  /** The number of all locks that were counted. */
  readonly count: number;
  /** The start of the period that was counted. */
  readonly since: number;
  /** Whether some requests are not included, because events are missing or too many locks were contended. */
  readonly isPartial: boolean;
}

export interface Health {
  readonly level: 'good' | 'warning' | 'bad';
  readonly sentence: string;
  /** Further sentences; empty if there is nothing to add. */
  readonly detail: string;
  /** The warnings, each with its remedy. They can contain texts of nodes. */
  readonly remarks: readonly string[];
}

/** An event that an operator should know of. */
export interface Incident {
  /** Rises with every incident. */
  readonly id: number;
  readonly time: number;
  readonly level: 'plain' | 'warning' | 'bad';
  /** What happened, in parts: plain words and names that users chose. */
  readonly text: readonly TextPart[];
}

/** Text of the server, a time, or a name that a user chose, which may contain anything. */
export type TextPart = string | { readonly time: number } | { readonly name: string } | { readonly lock: string };

export interface Member {
  readonly id: string;
  readonly address: string;
  readonly role: 'leader' | 'voter' | 'standby' | 'observer';
  /** Only the leader knows who answers. Another node knows to whom it is connected, which may be a hanging process. */
  readonly contact: 'answers' | 'connected' | 'none';
  /** Log entries that the member does not have yet. Null if this node does not know. */
  readonly behind: number | null;
  /** Whether `behind` is only an upper limit, because the present leader has not heard from the member. */
  readonly isBehindAtMost: boolean;
}

export interface Overview {
  readonly asOf: AsOf;
  /** Whether stored events are still being read, so that waits, contention and timeline are incomplete. */
  readonly isReading: boolean;
  /** False if the node has no lock table to show. Nothing is known of waits, contention and events then. */
  readonly hasTable: boolean;
  /** The node that answers. */
  readonly node: string;
  readonly health: Health;
  readonly waits: readonly LongWait[];
  /** The number of locks that have waiters, however short their waits are. */
  readonly awaited: number;
  /** Why waits may be missing; empty if none are. */
  readonly waitsRemark: string;
  readonly contention: Contention;
  /** The newest first. */
  readonly incidents: readonly Incident[];
  /** Whether `incidents` is shortened. */
  readonly hasOlderIncidents: boolean;
  /** No incident after this time is missing, apart from changes of the leader. */
  readonly completeSince: number;
  /** Since when changes of the leader are recorded. */
  readonly watchedSince: number;
  readonly members: readonly Member[];
}

export interface LockRow {
  readonly name: string;
  readonly kind: LockKindName;
  readonly limit: number | null;
  /** Such as `12 partitions`, if the lock is the semaphore of their workers. */
  readonly partitions: string | null;
  readonly holder: Holder | null;
  readonly holding: number;
  readonly waiting: number;
  readonly lockDelay: number | null;
}

export type LockKindName = 'exclusive' | 'reader-writer' | 'semaphore';

export interface LockPage {
  readonly asOf: AsOf;
  readonly locks: readonly LockRow[];
  /** Whether there are more locks behind the last one. */
  readonly hasMore: boolean;
  /** Why locks may be missing; empty if none are. */
  readonly remark: string;
  /** Of the locks with the prefix, whether they are held or free. Null without a prefix. */
  readonly losses: Losses | null;
}

export interface LossRow extends Pick<Party, 'session' | 'label' | 'node'> {
  readonly name: string;
  readonly token: number;
  readonly time: number;
  /** It can contain texts that users chose. */
  readonly why: string;
}

/** The losses that the serving node remembers. */
export interface Losses {
  /** At most 20, the newest first. */
  readonly latest: readonly LossRow[];
  readonly count: number;
  /** The node remembers every loss after this time. Null if the provider reports none. */
  readonly since: number | null;
}

/** An event of one lock. */
export interface LockEvent {
  readonly time: number;
  readonly text: readonly TextPart[];
}

export interface LockDetails {
  readonly asOf: AsOf;
  readonly canOperate: boolean;
  readonly name: string;
  /** Null if the lock is free. */
  readonly kind: LockKindName | null;
  readonly limit: number | null;
  /** As in `LockRow`. */
  readonly partitions: string | null;
  readonly lockDelay: number | null;
  /** At most 100. */
  readonly holders: readonly Holder[];
  readonly holding: number;
  /** At most 100. */
  readonly queue: readonly Waiter[];
  readonly waiting: number;
  /** Why one of the requests waits. Null if none does. */
  readonly explained: { readonly waiter: Waiter; readonly chain: Chain } | null;
  /** The newest first. */
  readonly events: readonly LockEvent[];
  /** Whether older events of this lock are left out. */
  readonly hasMoreEvents: boolean;
  /** The time of the oldest event of any lock that the page knows; null if it knows none. */
  readonly eventsSince: number | null;
  readonly losses: Losses;
}

export interface SessionRow {
  readonly session: number;
  readonly label: string;
  readonly node: string | null;
  readonly ttlMs: number;
  readonly openedAt: number;
  readonly holds: number;
  readonly waiters: number;
}

export interface SessionPage {
  readonly asOf: AsOf;
  readonly canOperate: boolean;
  /** At most 100: those that wait first, then those that hold most. */
  readonly sessions: readonly SessionRow[];
  /** When the sessions were read. A list that is slow to read is shared for some seconds. */
  readonly readAt: number;
  /** The number of all sessions that match. */
  readonly matching: number;
}

/** The locks that a session holds. */
export interface SessionLocks {
  /** The number of its holds. */
  readonly total: number;
  /** At most 20 of them. */
  readonly locks: readonly SessionLock[];
}

export interface SessionLock extends Pick<Holder, 'sticky' | 'lockDelay'> {
  readonly name: string;
  /** The number of requests that wait for it. */
  readonly waiting: number;
}

/** The answer to a release, a request to release, or the end of a session. */
export interface Done {
  readonly text: string;
}

/** The answer to a request that was refused or failed. */
export interface Refusal {
  readonly error: string;
}
