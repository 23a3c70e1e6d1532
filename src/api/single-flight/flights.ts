import { keepMsMax, resultsLevel } from '../../commands/index.ts';
import { outOfRange, wrongType } from '../../errors.ts';
import { bindContext, outsideCallers, report, rethrow } from '../../platform/index.ts';
import { cancelledError, checkKeys, checkSignal, checkWhole, type SignalOptions } from '../arguments.ts';
import { checkTimeout, type LockHandle } from '../locks/index.ts';
import { Flight, type FlightContext, type SingleFlightResult } from './flight.ts';

/** Options of `singleFlight`. Neither `timeout` nor `signal` ends a call whose own `work` has begun. */
export interface SingleFlightOptions extends SignalOptions {
  /**
   * For how many milliseconds later callers get the result too, if this caller runs the work: 0 to 86,400,000. The leader
   * counts them, and a new leader starts again, so the time can be longer. Default 0: only concurrent callers get it.
   */
  readonly keepFor?: number | undefined;
  /**
   * How long to wait for the result of another caller, or for the cluster, in milliseconds. 0 does not wait for another
   * caller. Default: no limit.
   */
  readonly timeout?: number | undefined;
}

/** The components that the flights of a node or client use. */
export interface FlightsDeps extends Omit<FlightContext, 'reachLevel' | 'notKept'> {
  /** The feature level that the cluster is known to have. */
  readonly level: () => number;
  readonly needLevel: (level: number) => Promise<void>;
}

/** The shortest time between two warnings that the quota is used up, in milliseconds. */
const warningMs = 60_000;

/** The single flights of one node or client. Callers with the same key share one. */
export class Flights {
  readonly #deps: FlightsDeps;
  readonly #context: FlightContext;
  readonly #byKey = new Map<string, Flight>();
  #raising: Promise<void> | undefined;
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(deps: FlightsDeps) {
    this.#deps = deps;
    this.#context = { ...deps, reachLevel: () => this.#reachLevel(), notKept: (key) => this.#warn(key) };
  }

  /** See `HoldfastProvider.singleFlight`. The caller has checked the key. */
  async call<T>(
    key: string,
    work: (handle: LockHandle) => T | Promise<T>,
    options: SingleFlightOptions = {},
  ): Promise<SingleFlightResult<T>> {
    if (typeof work !== 'function') throw wrongType('singleFlight(key, work): work must be a function');
    checkKeys(options, ['keepFor', 'timeout', 'signal'], 'singleFlight');
    const [timeoutMs, signal] = [checkTimeout(options.timeout), checkSignal(options.signal)];
    const keepMs = checkWhole(options.keepFor ?? 0, 'keepFor');
    if (keepMs > keepMsMax) throw outOfRange(`keepFor must be at most ${keepMsMax} milliseconds, not ${keepMs}`);
    if (signal?.aborted === true) throw cancelledError({ signal, what: 'singleFlight', outcome: 'not-applied' });
    const call = { work: bindContext(work), keepMs, timeoutMs, signal };
    // A flight serves several callers, so it must not have the owner of the first.
    const result = await outsideCallers(() => this.#flightOf(key).join(call)).catch(rethrow);
    // Only the callers of a key know the type of its results.
    return result as SingleFlightResult<T>;
  }

  #flightOf(key: string): Flight {
    const flight = this.#byKey.get(key) ?? new Flight(key, this.#context, () => this.#byKey.delete(key));
    this.#byKey.set(key, flight);
    return flight;
  }

  /** A node accepts one such request at a time from a client. */
  async #reachLevel(): Promise<void> {
    if (this.#deps.level() >= resultsLevel) return;
    this.#raising ??= this.#deps.needLevel(resultsLevel).finally(() => {
      this.#raising = undefined;
    });
    await this.#raising;
  }

  #warn(key: string): void {
    const { now, logger } = this.#deps;
    if (now() - this.#warnedAt < warningMs) return;
    this.#warnedAt = now();
    const text = 'a result of singleFlight is not kept, because the cluster has too many: shorten keepFor';
    report(logger, { logLevel: 'warn', text, about: { lock: key } });
  }
}
