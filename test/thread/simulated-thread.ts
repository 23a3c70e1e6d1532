import type { SessionRequest } from '../../src/commands/index.ts';
import type { Failure, Gateway } from '../../src/gateway/index.ts';
import type { NodeClock, VirtualTime } from '../../src/testing/index.ts';
import { type CallBatch, GatewayRelay, type Port, type ReplyBatch, ThreadGateway } from '../../src/thread/index.ts';

export interface SimulatedThreadOptions {
  readonly time: VirtualTime;
  /** The node or connection in the thread, and the clock that it uses. */
  readonly gateway: Gateway;
  readonly clock: NodeClock;
  /** See `Host`. Default: never. */
  readonly outage?: () => Failure | undefined;
  readonly stoppedBy?: () => Failure | undefined;
  readonly ttlMs: number;
  /** The option `maxEventLoopBlock`; 0 without it. */
  readonly blockMsMax: number;
  /** How far the monotonic clock of the application is ahead of the thread's. May be negative. */
  readonly leadMs: number;
}

/** Both sides of the boundary between an application and its thread, in virtual time. Each can be paused by its clock. */
export class SimulatedThread {
  readonly gateway: ThreadGateway;
  readonly relay: GatewayRelay;
  /** The event loop of the application. Its sessions use `gateway.clock`. */
  readonly application: NodeClock;
  readonly clock: NodeClock;
  readonly blockMsMax: number;
  /** The tokens whose revocations the thread has put into the port. */
  readonly revoked: Set<number> = new Set();
  /** How many batches the thread has put into the port. */
  sentBatches = 0;
  /** Called when the thread has put a revocation into the port. */
  onRevoked: () => void = () => undefined;
  /** Called when the application learns of an acknowledged heartbeat that the thread has sent by itself. */
  onKeptAlive: (sentAt: number) => void = () => undefined;
  /** Called when the application has submitted a request, in the same turn. */
  onSubmitted: (request: SessionRequest) => void = () => undefined;
  readonly #time: VirtualTime;
  readonly #unsentRevocations: number[] = [];

  constructor(options: SimulatedThreadOptions) {
    const { time, clock, ttlMs, blockMsMax, leadMs, outage = none, stoppedBy = none } = options;
    this.#time = time;
    this.clock = clock;
    this.application = clock.otherThread(leadMs);
    this.blockMsMax = blockMsMax;
    const calls = new Channel<CallBatch>(time, clock);
    const replies = new Channel<ReplyBatch>(time, this.application);
    replies.onSent = () => {
      this.sentBatches += 1;
      for (const token of this.#unsentRevocations.splice(0)) {
        this.revoked.add(token);
        this.onRevoked();
      }
    };
    this.relay = new GatewayRelay({ port: portOf(replies, calls), clock, ttlMs, blockMsMax });
    this.gateway = new ThreadGateway({ port: portOf(calls, replies), clock: this.application, ttlMs, blockMsMax });
    this.#watchApplication();
    this.relay.serve({
      gateway: this.#watched(options.gateway),
      get outage() {
        return outage();
      },
      get stoppedBy() {
        return stoppedBy();
      },
    });
    this.gateway.inbox.deliver();
  }

  /** Runs `run` in the thread, after the calls that the application has made so far. */
  tellThread(run: () => void): void {
    this.gateway.flush();
    this.#time.at(0, () =>
      this.clock.deliver(() => {
        this.relay.catchUp();
        run();
      }),
    );
  }

  /** Runs `run` in the application, at the next turn of its event loop. */
  tellApplication(run: () => void): void {
    this.#time.at(0, () => this.application.deliver(run));
  }

  #watchApplication(): void {
    const { gateway } = this;
    const [open, submit] = [gateway.open.bind(gateway), gateway.submit.bind(gateway)];
    gateway.open = (request, listener, done) => {
      const keptAlive = (sentAt: number): void => {
        this.onKeptAlive(sentAt);
        listener.keptAlive?.(sentAt);
      };
      open(request, { ...listener, keptAlive }, done);
    };
    gateway.submit = (request) => {
      submit(request);
      this.onSubmitted(request);
    };
  }

  /** Others may use the same gateway, so it is not changed in place. */
  #watched(gateway: Gateway): Gateway {
    const open: Gateway['open'] = (request, listener, done) => {
      const holdRevoked: typeof listener.holdRevoked = (hold) => {
        this.#unsentRevocations.push(hold.token);
        listener.holdRevoked(hold);
      };
      gateway.open(request, { ...listener, holdRevoked }, done);
    };
    return new Proxy(gateway, {
      get: (_, key) => {
        const value = key === 'open' ? open : Reflect.get(gateway, key);
        return typeof value === 'function' ? value.bind(gateway) : value;
      },
    });
  }
}

const none = (): Failure | undefined => undefined;

/** One direction between two threads. What is sent can be taken at once, even while the receiver is paused. */
class Channel<Batch> {
  onSent: () => void = () => undefined;
  arrived: (batch: Batch) => void = () => undefined;
  readonly #time: VirtualTime;
  readonly #receiver: NodeClock;
  readonly #waiting: Batch[] = [];

  constructor(time: VirtualTime, receiver: NodeClock) {
    this.#time = time;
    this.#receiver = receiver;
  }

  send(batch: Batch): void {
    this.#waiting.push(structuredClone(batch));
    this.onSent();
    this.#time.at(0, () =>
      this.#receiver.deliver(() => {
        const oldest = this.take();
        if (oldest !== undefined) this.arrived(oldest);
      }),
    );
  }

  take(): Batch | undefined {
    return this.#waiting.shift();
  }
}

const portOf = <Sent, Received>(outgoing: Channel<Sent>, incoming: Channel<Received>): Port<Sent, Received> => ({
  send: (batch) => outgoing.send(batch),
  take: () => incoming.take(),
  listen: (arrived) => {
    incoming.arrived = arrived;
  },
});
