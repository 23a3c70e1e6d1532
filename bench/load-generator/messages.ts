import type { AdapterSettings } from '../adapters/settings.ts';
import type { SlotReport } from '../alternation/slots.ts';
import type { Latency } from '../statistics.ts';
import type { TurnLength } from '../turns.ts';
import type { ArrivalPlan, ArrivalReport } from './arrivals.ts';
import type { HotSpot } from './hot-spots.ts';
import type { ClientStatus, ReadKind } from './lock-client.ts';

/** What a load generator is started with. */
export interface LoadProcessSettings {
  readonly adapter: AdapterSettings;
  /** The profiler starts before the service is opened. */
  readonly isProfiled: boolean;
}

/** When to measure, on the host's monotonic clock; load runs from the command on, so what comes before is warm-up. */
export interface Window {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** What a load generator can be asked. */
export interface Commands {
  /** Workers that acquire and release, each as soon as it can. No workers: only the event loop is watched. */
  readonly load: Window & {
    readonly workers: number;
    /** Each worker has a lock of its own below `name`, or all share the lock `name`. */
    readonly naming: 'distinct' | 'shared';
    readonly name: string;
    /** Workers of one process hand the lock to each other, if the service can do that. */
    readonly isLocal?: boolean | undefined;
  };
  /** Workers with a lock each, below `name`. The window opens after `warmMs`, once each of them has made a pair. */
  readonly pairs: TurnLength & { readonly workers: number; readonly name: string };
  /** Acquires and releases this many pairs, which let V8 and the service's runtime compile the code. */
  readonly warm: {
    readonly pairs: number;
    readonly workers: number;
    readonly name: string;
    readonly timeoutMs?: number | undefined;
  };
  /** Makes this many pairs one at a time, on average one every `gapMs`. Fails if one of them does. */
  readonly pace: { readonly pairs: number; readonly gapMs: number; readonly name: string };
  /** Starts this many pairs at once. Answers when they began and when the last one ended. */
  readonly batch: { readonly pairs: number; readonly name: string };
  /** Makes one pair at a time, until `stopNeighbour`. */
  readonly startNeighbour: { readonly name: string };
  /** Answers the latency of the pairs that overlap the window. */
  readonly stopNeighbour: Window;
  /** Reads `count` names below `name` at once, and then one name again and again for `windowMs`. */
  readonly read: { readonly kind: ReadKind; readonly name: string; readonly count: number; readonly windowMs: number };
  /** The same load as `load`, while a change is turned on and off. A process can serve only one of the two. */
  readonly alternate: Commands['load'] & { readonly serves: 'both' | 'on' | 'off'; readonly slotMs: number };
  /** Calls arrive as planned, whether or not earlier ones have ended. Each takes a new lock below `name`. */
  readonly arrive: ArrivalPlan & {
    readonly name: string;
    readonly timeoutMs: number;
    /** Whether callers pass the time itself, or a signal that aborts after it. */
    readonly limit: 'timeout' | 'signal';
  };
  /** Workers make the calls of `arrive`, each as soon as its last one has ended, and with a timeout that is long. */
  readonly saturate: { readonly untilMs: number; readonly workers: number; readonly name: string };
  /** Waits until pairs are quick again, or the time is over. */
  readonly drain: { readonly name: string; readonly untilMs: number };
  /** Acquires this many locks below `name`, one with each client in turn, and renews them if the service needs that. */
  readonly keep: { readonly name: string; readonly count: number };
  /** Checks the locks of `keep`. */
  readonly audit: Record<never, never>;
  /** Acquires this many locks below `name` and keeps them. */
  readonly hold: { readonly name: string; readonly count: number };
  /** Acquires one lock and keeps it. */
  readonly take: { readonly name: string };
  /** Releases one that was taken. */
  readonly drop: { readonly name: string };
  /** Counts the locks of `hold` and `take` that are lost. Beyond the first 10,000, only a sample is asked. */
  readonly lost: Record<never, never>;
  /** Blocks the event loop for half of the window, in blocks of this length and at a random phase. */
  readonly blockHalf: Window & { readonly blockMs: number };
  /** Measures the delay of the event loop, until `unwatchLoop`. */
  readonly watchLoop: Record<never, never>;
  readonly unwatchLoop: Record<never, never>;
  /** Workers that acquire, release and never give up, until `unwatch`. */
  readonly watch: { readonly workers: number; readonly name: string };
  /** When the first of their acquires that was asked for since `atMs` was granted. */
  readonly since: { readonly atMs: number };
  readonly unwatch: Record<never, never>;
  readonly status: Record<never, never>;
  /** The longest turn of the event loop since the last such command. The first one begins to watch. */
  readonly longestTurn: Record<never, never>;
  /** Reads a whole backup. */
  readonly backUp: Record<never, never>;
  /** Bytes in use, after a full collection. */
  readonly memory: Record<never, never>;
  /** Begins to sample stacks. */
  readonly profile: Record<never, never>;
  /** Ends that, and leaves the profile in a file. */
  readonly profiled: { readonly path: string };
  readonly stop: Record<never, never>;
}

/** What it answers. */
export interface Answers {
  readonly load: LoadReport;
  readonly pairs: PairsReport;
  readonly warm: Record<never, never>;
  readonly pace: Latency;
  readonly batch: Window;
  readonly startNeighbour: Record<never, never>;
  readonly stopNeighbour: Latency;
  readonly read: { readonly atOnceMs: number; readonly single: Latency };
  readonly alternate: AlternationReport;
  readonly arrive: ArrivalReport;
  readonly saturate: { readonly perSecond: number; readonly pairs: number };
  readonly drain: { readonly isDrained: boolean };
  readonly keep: Record<never, never>;
  /** `unknown`: the service did not tell in time. */
  readonly audit: { readonly kept: number; readonly lost: number; readonly unknown: number };
  readonly hold: { readonly seconds: number };
  readonly take: { readonly grantedAtMs: number };
  readonly drop: Record<never, never>;
  readonly lost: { readonly lost: number };
  readonly blockHalf: { readonly blockedMs: number };
  readonly watchLoop: Record<never, never>;
  readonly unwatchLoop: { readonly p99Ms: number; readonly maxMs: number };
  readonly watch: Record<never, never>;
  readonly since: { readonly grantedAtMs: number | undefined };
  readonly unwatch: { readonly grants: number; readonly failures: number };
  readonly status: ClientStatus;
  readonly longestTurn: { readonly cpuMs: number };
  readonly backUp: { readonly lines: number };
  readonly memory: { readonly heapBytes: number; readonly usedBytes: number; readonly residentBytes: number };
  readonly profile: Record<never, never>;
  readonly profiled: { readonly hotSpots: readonly HotSpot[] };
  readonly stop: Record<never, never>;
}

/** What a closed loop came to, within its window. Times are milliseconds. */
export interface LoadReport {
  /** Grants of each worker. */
  readonly grants: readonly number[];
  readonly pairs: number;
  /** Also those before and after the window. */
  readonly allPairs: number;
  readonly acquire: Latency;
  readonly pair: Latency;
  /** The longest wait that touches the window; one that had not ended counts up to its end. */
  readonly longestWaitMs: number;
  readonly failures: number;
  /** The message of the first failure. */
  readonly firstFailure?: string | undefined;
  /** How much later than due the event loop turned, 99th percentile. */
  readonly loopDelayMs: number;
}

/** What the pairs that began within a window came to. Times are milliseconds. */
export interface PairsReport {
  readonly perSecond: number;
  readonly acquiresMs: readonly number[];
  readonly pairsMs: readonly number[];
  /** Also those before and after the window. */
  readonly allPairs: number;
  /** CPU time of this process, as a share of one processor. */
  readonly cpuShare: number;
  /** The share of the time in which its event loop did not wait for events. */
  readonly busyShare: number;
  /** How much later than due the event loop turned, 99th percentile. */
  readonly loopDelayMs: number;
  readonly failures: number;
  readonly firstFailure?: string | undefined;
}

/** What happened in each slot within the window. */
export interface AlternationReport {
  readonly slots: readonly SlotReport[];
  readonly failures: number;
  readonly firstFailure?: string | undefined;
}
