import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { Clock } from './clock.ts';
import { codeOf } from './thrown.ts';

/** The limit on file descriptors of this process, and an upper bound of those in use, including the application's. */
export interface DescriptorUse {
  readonly limit: number;
  readonly open: number;
}

/** `exhausted`: there is not even a descriptor left to ask with. `unknown`: the system does not tell. */
export type MeasureDescriptors = () => DescriptorUse | 'exhausted' | 'unknown';

/** The part of the reserve that a connection must leave free: the less it is needed, the more. */
export type ReservePart = keyof typeof shares;

export interface DescriptorReserveOptions {
  readonly clock: Clock;
  /** The number of connections of the listener that asks. It corrects the last measurement until the next one. */
  readonly connections: () => number;
  /** Default: asks the operating system. */
  readonly measure?: MeasureDescriptors | undefined;
}

const shares = { whole: 1, half: 0.5, quarter: 0.25 };

const reserveMax = 1_024;

/** The reserve of a listener with few connections. It is enough for the log and the peers. */
const smallReserve = 64;

/**
 * Connections that may wait for their first request however few descriptors are free. Otherwise an application that
 * uses many of them would keep out peers and health checks.
 */
export const waitingConnectionsMin: number = 4;

/** Counting can take a microsecond for each descriptor, so a measurement is used for a millisecond per this many. */
const descriptorsPerMs = 50;

/** While this many descriptors are free, a measurement is used for at least this many milliseconds. */
const plenty = { free: 8 * reserveMax, ms: 250 };

/**
 * The file descriptors that connections must leave free for the log, for peers, and for the application that embeds the
 * node: a quarter of the limit of the process, and at most 1,024. The count comes from the system, so it includes other
 * listeners, threads and nodes of this process.
 *
 * A large reserve is never larger than the number of connections. If an application has 3,500 of 4,096 files open, a
 * refusal of its ten clients would cost them their locks, and free next to nothing.
 */
export class DescriptorReserve {
  readonly #options: DescriptorReserveOptions;
  #use: DescriptorUse | undefined;
  #connectionsWhenMeasured = 0;
  #validUntil = Number.NEGATIVE_INFINITY;

  constructor(options: DescriptorReserveOptions) {
    this.#options = options;
  }

  /** How many descriptors must be closed to make this part of the reserve free. 0 if it is, or if that is unknown. */
  shortfall(part: ReservePart): number {
    if (this.#options.clock.now() >= this.#validUntil) this.#measure();
    if (this.#use === undefined) return 0;
    const { limit, open } = this.#use;
    const connections = this.#options.connections();
    const free = limit - open - (connections - this.#connectionsWhenMeasured);
    const reserve = Math.min(limit / 4, reserveMax, Math.max(connections, smallReserve));
    return Math.max(0, Math.ceil(reserve * shares[part]) - free);
  }

  #measure(): void {
    const { clock, connections, measure = measureDescriptors } = this.#options;
    const found = measure();
    if (found === 'exhausted') {
      const limit = this.#use?.limit ?? reserveMax;
      this.#use = { limit, open: limit };
    } else this.#use = found === 'unknown' ? undefined : found;
    this.#connectionsWhenMeasured = connections();
    const { open, limit } = this.#use ?? { open: reserveMax, limit: 0 };
    this.#validUntil = clock.now() + Math.max(open / descriptorsPerMs, limit - open >= plenty.free ? plenty.ms : 0);
  }
}

/**
 * Only Linux tells, in the `directory` of the process. The limit is read each time, because `prlimit` can raise that of a
 * running process. Far below the limit, `open` is only an upper bound.
 */
export function measureDescriptors(directory = '/proc/self'): ReturnType<MeasureDescriptors> {
  try {
    const limit = numberIn(`${directory}/limits`, /^Max open files +(\d+)/m);
    if (limit === undefined) return 'unknown';
    // Listing many descriptors blocks the event loop, and there are never more than their table has slots.
    const slots = numberIn(`${directory}/status`, /^FDSize:\s+([1-9]\d*)/m);
    if (slots !== undefined && slots <= limit / 2) return { limit, open: slots };
    // Since Linux 6.2, the size of the directory is the number of its files. Before, it is 0.
    return { limit, open: statSync(`${directory}/fd`).size || readdirSync(`${directory}/fd`).length };
  } catch (error) {
    const code = codeOf(error);
    return code === 'EMFILE' || code === 'ENFILE' ? 'exhausted' : 'unknown';
  }
}

function numberIn(path: string, pattern: RegExp): number | undefined {
  const [, digits] = pattern.exec(readFileSync(path, 'latin1')) ?? [];
  return digits === undefined ? undefined : Number(digits);
}
