import type { Dial } from '../../src/client/index.ts';
import type { Timer } from '../../src/platform/index.ts';
import type { NodeClock } from '../../src/testing/index.ts';
import type { ClientChannel, ConnectOptions, Value } from '../../src/transport/index.ts';

export interface Distance {
  /** The duration of each step before the introduction, in milliseconds. The first one is the TCP connect. */
  readonly stepsMs: readonly number[];
  /** Called when a step has exceeded its limit. */
  readonly timedOut?: () => void;
  /** Called when all steps are done. */
  readonly connected?: () => void;
}

/** The steps of a TLS connection: the probe's TCP connect and handshake, and gRPC's connect and handshake. */
export const tlsSteps = (roundTripMs: number): readonly number[] => Array<number>(4).fill(roundTripMs);

/** Opens streams as on a long link, or to an overloaded machine. The delay of their messages is that of `dial`. */
export const distant =
  (dial: Dial, clock: NodeClock, distance: Distance): Dial =>
  (options) =>
    new DistantStream({ dial, clock, distance }, options);

interface DistantStreamDeps {
  readonly dial: Dial;
  readonly clock: NodeClock;
  readonly distance: Distance;
}

/** A client sends nothing before its stream is open. */
class DistantStream implements ClientChannel {
  readonly #deps: DistantStreamDeps;
  readonly #options: ConnectOptions;
  #step: Timer | undefined;
  #channel: ClientChannel | undefined;
  #isOver = false;

  constructor(deps: DistantStreamDeps, options: ConnectOptions) {
    this.#deps = deps;
    this.#options = options;
    this.#take(deps.distance.stepsMs, options.dialTimeoutMs);
  }

  send(body: Value): boolean {
    return this.#channel?.send(body) ?? false;
  }

  close(): void {
    if (this.#channel !== undefined) return this.#channel.close();
    this.#step?.cancel();
    this.#deps.clock.soon(() => this.#finish('closed'));
  }

  #take([stepMs, ...later]: readonly number[], limitMs: number | undefined): void {
    const { dial, clock, distance } = this.#deps;
    if (stepMs === undefined) {
      distance.connected?.();
      this.#channel = dial({ ...this.#options, dialTimeoutMs: limitMs });
      return;
    }
    this.#step = clock.after(Math.min(stepMs, limitMs ?? stepMs), () => {
      if (limitMs !== undefined && stepMs > limitMs) {
        distance.timedOut?.();
        return this.#finish(`no answer within ${limitMs} ms`);
      }
      this.#options.progressed?.();
      this.#take(later, this.#options.answerTimeoutMs ?? limitMs);
    });
  }

  #finish(text: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#options.handlers.closed({ text, refused: undefined });
  }
}
