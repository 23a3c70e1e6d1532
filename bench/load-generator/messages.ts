import type { AdapterSettings } from '../adapters/settings.ts';
import type { SlotReport } from '../alternation/slots.ts';
import type { Latency } from '../statistics.ts';
import type { TurnLength } from '../turns.ts';
import type { HotSpot } from './hot-spots.ts';
import type { ClientStatus } from './lock-client.ts';

/** What a load generator is started with. */
export interface LoadProcessSettings {
  readonly adapter: AdapterSettings;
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
  /** The same load as `load`, while a change is turned on and off. A process can serve only one of the two. */
  readonly alternate: Commands['load'] & { readonly serves: 'both' | 'on' | 'off'; readonly slotMs: number };
  /** Acquires one lock and keeps it. */
  readonly take: { readonly name: string };
  /** Releases one that was taken. */
  readonly drop: { readonly name: string };
  /** Workers that acquire, release and never give up, until `unwatch`. */
  readonly watch: { readonly workers: number; readonly name: string };
  /** When the first of their acquires that was asked for since `atMs` was granted. */
  readonly since: { readonly atMs: number };
  readonly unwatch: Record<never, never>;
  readonly status: Record<never, never>;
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
  readonly alternate: AlternationReport;
  readonly take: { readonly grantedAtMs: number };
  readonly drop: Record<never, never>;
  readonly watch: Record<never, never>;
  readonly since: { readonly grantedAtMs: number | undefined };
  readonly unwatch: { readonly grants: number; readonly failures: number };
  readonly status: ClientStatus;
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
