import type { Socket } from 'node:net';
import { bulkProtocol } from '../../src/transport/tls/acceptor.ts';
import { Flow, type FlowConditions, type Traffic } from './flow.ts';

/** `up` leads from the caller to the target. */
export type Direction = 'up' | 'down';

export type Conditions = Readonly<Record<Direction, FlowConditions>>;

/** The faults that one connection and a whole proxy have in common. */
export abstract class Disturbable {
  /** Holds back all bytes and the end of the connection, as a cut cable does. Without a direction, in both. */
  hold(direction?: Direction): void {
    this.change({ isHeld: true }, direction);
  }

  /** Delivers what was held back. Other faults stay. */
  resume(): void {
    this.change({ isHeld: false });
  }

  /** Delays all bytes in both directions by `delayMs`, plus or minus `jitterMs`. Their order is kept. */
  delay(delayMs: number, jitterMs = 0): void {
    this.change({ delayMs, jitterMs });
  }

  /** Limits each direction of a connection. The sender is held up when more than `bufferBytes` are under way. */
  limit(bytesPerSecond: number, bufferBytes?: number): void {
    this.change({ bytesPerSecond, bufferBytes });
  }

  /** Ends all faults but a limit, and delivers what was held back. */
  heal(): void {
    this.change({ isHeld: false, delayMs: 0, jitterMs: 0 });
  }

  /** Without a direction, changes both. */
  abstract change(conditions: Partial<FlowConditions>, direction?: Direction): void;
}

export const changed = (before: Conditions, change: Partial<FlowConditions>, only?: Direction): Conditions => ({
  up: only === 'down' ? before.up : { ...before.up, ...change },
  down: only === 'up' ? before.down : { ...before.down, ...change },
});

/** One connection through a proxy, with faults of its own. */
export class ProxiedConnection extends Disturbable {
  /** What the first bytes of the caller show; undefined while it has sent nothing. With TLS, only `bulk` is recognised. */
  kind: 'bulk' | 'http2' | 'tls' | undefined;
  /** Where the bytes of each direction go. */
  readonly #sockets: Readonly<Record<Direction, Socket>>;
  readonly #flows: readonly Flow[];
  #conditions: Conditions;

  constructor(
    { near, far }: { readonly near: Socket; readonly far: Socket },
    conditions: Conditions,
    traffic: Traffic,
    onFirstBytes: (connection: ProxiedConnection) => void,
  ) {
    super();
    // Before the flows listen, so that a fault which begins here also hits the first bytes.
    near.once('data', (data: Buffer) => {
      const isBulk = data[0] === 0 || data.includes(bulkProtocol);
      this.kind = isBulk ? 'bulk' : data[0] === 0x16 ? 'tls' : 'http2';
      onFirstBytes(this);
    });
    this.#sockets = { up: far, down: near };
    this.#conditions = conditions;
    this.#flows = [
      new Flow({ from: near, to: far }, () => this.#conditions.up, traffic),
      new Flow({ from: far, to: near }, () => this.#conditions.down, traffic),
    ];
  }

  get isOpen(): boolean {
    return !this.#sockets.up.destroyed && !this.#sockets.down.destroyed;
  }

  override change(conditions: Partial<FlowConditions>, direction?: Direction): void {
    this.#conditions = changed(this.#conditions, conditions, direction);
    for (const flow of this.#flows) flow.pump();
  }

  /** Ends one direction, and lets the other continue. */
  endHalf(direction: Direction): void {
    this.#sockets[direction].end();
  }

  /** Both ends get ECONNRESET. What was under way is lost. */
  reset(): void {
    for (const flow of this.#flows) flow.stop();
    for (const socket of Object.values(this.#sockets)) socket.resetAndDestroy();
  }

  /** Like `reset`, but both ends see an orderly end. */
  close(): void {
    for (const flow of this.#flows) flow.stop();
    for (const socket of Object.values(this.#sockets)) socket.destroy();
  }
}

/** For `onFirstBytes`: passes only HTTP/2, as some firewalls do. */
export const onlyHttp2 = (connection: ProxiedConnection): void => {
  if (connection.kind !== 'http2') connection.reset();
};
