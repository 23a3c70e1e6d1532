import { unpatchedTimers } from '../platform/index.ts';
import type { VirtualTime } from './virtual-time.ts';

/** Controls how time passes in a test cluster. */
export interface TimeControl {
  readonly time: VirtualTime;
  /** Resolves when `ms` milliseconds have passed. */
  advance(ms: number): Promise<void>;
  /** Advances time until `holds` returns true. Resolves to false if it does not within `withinMs` milliseconds. */
  until(holds: () => boolean, withinMs: number): Promise<boolean>;
  /** Only for virtual time: if that stands still for `ms` real milliseconds during the wait, as many pass in it. */
  outlast?(wait: Promise<unknown>, ms: number): void;
  /** Stops all events. Nothing keeps the process running afterwards. */
  close(): void;
}

/** Lets pending promise callbacks and I/O events run. */
export const yieldToEventLoop = (): Promise<void> =>
  new Promise((resolve) => void unpatchedTimers.setImmediate(resolve));
