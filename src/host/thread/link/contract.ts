import type { MessagePort } from 'node:worker_threads';
import type { NodeStatus } from '../../../gateway/index.ts';
import type { RoleMessage } from '../../../metrics/index.ts';
import type { Logger } from '../../../platform/index.ts';
import type { HostListener } from '../../contract/index.ts';
import type { Mode } from '../../modes/index.ts';
import type { HistogramName, PackedFigures } from './packed-figures.ts';

/**
 * Raise it with each change to the messages between the two threads. After an upgrade in place, or in a bundle, the
 * program of the thread can be of another version than the application's side.
 */
export const contractVersion = 10;

/** The `workerData` of the thread. */
export interface ThreadTask {
  readonly version: number;
  readonly mode: Mode;
  /** See `ThreadSettings`. */
  readonly options: object;
  readonly blockMsMax: number;
  readonly ttlMs: number;
  readonly hasLogger: boolean;
  /** The option `discover`, or `true` for a function, which stays with the application. */
  readonly discover: string | true | undefined;
  /** For the calls and replies of the gateway. */
  readonly gatewayPort: MessagePort;
  /** For the answers to `view`. */
  readonly viewPort: MessagePort;
  /** In shared memory: the number of those answers so far. */
  readonly viewCount: Int32Array;
  readonly stop: StopLink;
}

/** How the application ends the thread at once, also after `shutDown` has closed the other ports. */
export interface StopLink {
  /** Any message ends the thread. */
  readonly port: MessagePort;
  /** In shared memory: 1 while the thread may read from sockets. */
  readonly mayRead: Int32Array;
}

/**
 * The node in the thread at one moment. Its fields are undefined if there is none, or if they were not asked for. The thread
 * also sends one without a question when it has opened, and when it has closed.
 */
export interface NodeView {
  /** The thread answers no more questions. */
  readonly isLast: boolean;
  readonly status: NodeStatus | undefined;
  readonly figures: PackedFigures | undefined;
}

/** What the application asks of the thread. Only `open` can reject. */
export interface ThreadCalls {
  open(): Promise<void>;
  /** Lets `open` give up. */
  abort(): void;
  /** Answers through `viewPort`, because the application waits without a turn of its event loop. */
  view(withFigures: boolean): void;
  drain(): void;
  retire(stopMs: number): void;
  reload(): Promise<void>;
  /** Closes everything. The thread then ends. */
  shutDown(leftMs: number): void;
}

/** What the thread asks of the application, or tells it. The host in the thread has the calls of its listener. */
export interface ApplicationCalls extends Omit<HostListener, 'waiting'> {
  /** The program of the thread has begun. */
  started(): void;
  log(logLevel: keyof Logger, context: object, text: string): void;
  warn(warning: Error & { readonly code?: string; readonly detail?: string }): void;
  publishRole(message: RoleMessage): void;
  /**
   * The present status, and the durations that the histograms have counted since the last call. `garbageBytes`: how much of
   * the container's memory the thread could free.
   */
  report(
    status: NodeStatus | undefined,
    durations: readonly (readonly [HistogramName, number])[],
    garbageBytes?: number,
  ): void;
  /** One attempt. Resolves to a number for `unlock`. */
  lock(dataDir: string): Promise<number>;
  unlock(lock: number): Promise<void>;
  discover(): Promise<unknown>;
}
