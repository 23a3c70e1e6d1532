import { type Dial, RemoteGateway } from '../../client/index.ts';
import { decodeStatus, type NodeStatus } from '../../gateway/index.ts';
import { BoundedMap, type Timer } from '../../platform/index.ts';

type ProbeOptions = Pick<
  ConstructorParameters<typeof RemoteGateway>[0],
  'clock' | 'random' | 'logger' | 'label' | 'insecure' | 'tls' | 'dial'
>;

/**
 * Asks nodes for their status, whatever their state. A time limit applies to each step of a connection, and grows for a
 * node that needs longer.
 *
 * A search waits for all its probes, so the limit must not grow for a machine that is dead. Therefore a probe that has
 * timed out is reported at once, but keeps its connection for a while. Only a late answer raises the limit.
 * If that connection waits in the queue of a busy node, the next search uses it, because a new one would wait behind it.
 */
export class StatusProbes {
  readonly #options: ProbeOptions;
  /** The limits that have grown, by address. */
  readonly #limitsMs = new BoundedMap<string, number>(slowAddressesMax);
  readonly #open = new Set<StatusProbe>();
  #isClosed = false;

  constructor(options: ProbeOptions) {
    this.#options = options;
  }

  /** Calls `done` once, with undefined if no node answers in time. After `close`, it is not called. */
  ask(address: string, done: (status: NodeStatus | undefined) => void): void {
    if (this.#isClosed) return;
    const others = [...this.#open].filter((other) => other.address === address);
    const queued = others.find(({ isQueued }) => isQueued);
    if (queued !== undefined) return queued.resume(done);
    const isAlone = others.length === 0;
    const probe: StatusProbe = new StatusProbe(address, this.#options, {
      limitMs: this.#limitsMs.get(address) ?? stepLimit.firstMs,
      mayLinger: isAlone,
      done,
      ended: (slowestStepMs) => {
        this.#open.delete(probe);
        const limitMs = Math.min(2 * (slowestStepMs ?? 0), stepLimit.maxMs);
        if (limitMs > stepLimit.firstMs) this.#limitsMs.set(address, limitMs);
        // A probe that has not waited for a late answer does not show that the node is gone.
        else if (isAlone || slowestStepMs !== undefined) this.#limitsMs.delete(address);
      },
    });
    this.#open.add(probe);
  }

  close(): void {
    this.#isClosed = true;
    for (const probe of [...this.#open]) probe.cancel();
  }
}

/** How long a node may take for each step of the connection, and then to say who it is. */
const stepLimit = { firstMs: 2_000, maxMs: 16_000 };

const slowAddressesMax = 64;

interface ProbeTerms {
  readonly limitMs: number;
  /** Whether the connection is kept after the limit. One such connection to an address is enough. */
  readonly mayLinger: boolean;
  readonly done: (status: NodeStatus | undefined) => void;
  /** The connection is closed. `slowestStepMs`: undefined unless a node has answered, in time or late. */
  readonly ended: (slowestStepMs: number | undefined) => void;
}

class StatusProbe {
  readonly address: string;
  readonly #options: ProbeOptions;
  readonly #terms: ProbeTerms;
  readonly #gateway: RemoteGateway;
  #state: 'awaited' | 'lingering' | 'over' = 'awaited';
  #isFirstAttemptOpen = true;
  #connection: 'connecting' | 'accepted' | 'open' = 'connecting';
  #done: ProbeTerms['done'];
  #timer: Timer | undefined;
  #stepStartedAt: number;
  #slowestStepMs = 0;

  constructor(address: string, options: ProbeOptions, terms: ProbeTerms) {
    this.address = address;
    this.#options = options;
    this.#terms = terms;
    this.#done = terms.done;
    this.#stepStartedAt = options.clock.now();
    this.#beginStep();
    this.#gateway = new RemoteGateway({
      ...options,
      // Only the first attempt gains time. Otherwise a proxy that accepts and closes connections would keep the probe going.
      dial: (call) => options.dial(call.attempt === 0 ? this.#patiently(call) : call),
      endpoints: [address],
      isFixed: true,
      clusterId: undefined,
      requireLeader: false,
      pingIntervalMs: stepLimit.firstMs,
    });
    this.#gateway.start(() => {
      this.#connection = 'open';
      this.#gateway.query({ kind: 'status' }, (outcome) => this.#end(outcome.ok ? statusIn(outcome.value) : undefined));
    });
  }

  /** Whether it has timed out in the queue of the node. It has not asked yet, so its answer will be a new one. */
  get isQueued(): boolean {
    return this.#state === 'lingering' && this.#connection === 'accepted';
  }

  /** Waits again, for another caller. */
  resume(done: ProbeTerms['done']): void {
    this.#state = 'awaited';
    this.#done = done;
    this.#startTimer();
  }

  cancel(): void {
    if (this.#state === 'awaited') this.#state = 'lingering';
    this.#end(undefined);
  }

  #patiently(call: Parameters<Dial>[0]): Parameters<Dial>[0] {
    const closed: typeof call.handlers.closed = (reason) => {
      this.#isFirstAttemptOpen = false;
      if (this.#state === 'lingering') this.#end(undefined);
      call.handlers.closed(reason);
    };
    const progressed = (): void => {
      if (this.#connection === 'connecting') this.#connection = 'accepted';
      this.#beginStep();
      call.progressed?.();
    };
    return { ...call, dialTimeoutMs: stepLimit.maxMs, progressed, handlers: { ...call.handlers, closed } };
  }

  #beginStep(): void {
    if (this.#state === 'over') return;
    const { clock } = this.#options;
    this.#slowestStepMs = Math.max(this.#slowestStepMs, clock.now() - this.#stepStartedAt);
    this.#stepStartedAt = clock.now();
    this.#startTimer();
  }

  #startTimer(): void {
    const limitMs = this.#state === 'awaited' ? this.#terms.limitMs : stepLimit.maxMs;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(limitMs, () => this.#timedOut());
  }

  #timedOut(): void {
    const { limitMs, mayLinger } = this.#terms;
    if (this.#state !== 'awaited' || !mayLinger || !this.#isFirstAttemptOpen) return this.#end(undefined);
    this.#state = 'lingering';
    this.#timer = this.#options.clock.after(stepLimit.maxMs - limitMs, () => this.#end(undefined));
    this.#done(undefined);
  }

  #end(status: NodeStatus | undefined): void {
    if (this.#state === 'over') return;
    const isAwaited = this.#state === 'awaited';
    this.#state = 'over';
    this.#timer?.cancel();
    this.#gateway.close();
    const lastStepMs = this.#options.clock.now() - this.#stepStartedAt;
    this.#terms.ended(status && Math.max(this.#slowestStepMs, lastStepMs));
    if (isAwaited) this.#done(status);
  }
}

/** Something else may answer at an address that was discovered. */
function statusIn(value: unknown): NodeStatus | undefined {
  try {
    return decodeStatus(value);
  } catch {
    return undefined;
  }
}
