import { connect, isIP, type Socket } from 'node:net';
import { type Address, type Clock, codeOf, type Timer } from '../../platform/index.ts';
import { type DnsCache, systemDnsCache } from './dns-cache.ts';

/**
 * The result of a TCP connect. `refused` means that all addresses of the host refused the connection, so no process
 * listens there.
 */
export type ProbeOutcome =
  { readonly kind: 'reached'; readonly address: Address } | { readonly kind: 'refused' } | Unreachable;

/** The name is unknown, there is no route, or there was no answer in time. */
interface Unreachable {
  readonly kind: 'unreachable';
  readonly text: string;
  readonly cause?: 'timeout' | undefined;
}

/** A running probe. After `cancel`, no result is reported. */
export interface Probe {
  cancel(): void;
}

export interface ProbeOptions {
  readonly clock: Clock;
  /** Timeout for each address. The name lookup has its own limits. */
  readonly limitMs: number;
  /** The system's resolver by default. */
  readonly dnsCache?: DnsCache | undefined;
  /**
   * Selects the address of the name that is tried first. A caller that counts its attempts gets to all of them, although
   * the first accepts connections. Default 0.
   */
  readonly attempt?: number | undefined;
  /** Takes over the connection that has answered, just before `done`. By default it is closed. */
  readonly keep?: ((socket: Socket) => void) | undefined;
}

/** After this time without an answer, the next address is tried in parallel. Milliseconds. */
const headStartMs = 100;

/**
 * Resolves the name, connects to its addresses, and closes the connection again. Calls `done` once, asynchronously,
 * with the IP address that answered first. gRPC has no connect timeout, and its back-off and cached names would delay
 * the reconnection to a restarted peer. So gRPC gets only connections or addresses that a probe has reached.
 */
export function probe(address: Address, options: ProbeOptions, done: (outcome: ProbeOutcome) => void): Probe {
  const { host, port } = address;
  let cancel = (): void => undefined;
  const dial = (hosts: readonly string[]): void => {
    const race = new Race(hosts, port, options, done);
    cancel = () => race.cancel();
  };
  if (isIP(host) !== 0) dial([host]);
  else {
    cancel = (options.dnsCache ?? systemDnsCache).find(host, options.clock, (found) => {
      if (found.ok && found.hosts.length > 0) dial(found.hosts);
      else if (found.ok) done({ kind: 'unreachable', text: `${host} has no address` });
      else done({ kind: 'unreachable', text: found.text, cause: found.cause });
    });
  }
  return { cancel: () => cancel() };
}

/** Connects to several addresses, each with a short delay after the previous one, until one answers. */
class Race {
  readonly #port: number;
  readonly #options: ProbeOptions;
  readonly #done: (outcome: ProbeOutcome) => void;
  readonly #left: string[];
  /** The pending connects and their timeouts. */
  readonly #attempts = new Map<Socket, Timer>();
  #headStart: Timer | undefined;
  /** The last error that was not a refused connection. */
  #outage: Unreachable | undefined;
  #isOver = false;

  constructor(hosts: readonly string[], port: number, options: ProbeOptions, done: (outcome: ProbeOutcome) => void) {
    const first = (options.attempt ?? 0) % hosts.length;
    this.#left = [...hosts.slice(first), ...hosts.slice(0, first)];
    this.#port = port;
    this.#options = options;
    this.#done = done;
    this.#next();
  }

  cancel(): void {
    this.#isOver = true;
    this.#headStart?.cancel();
    for (const socket of [...this.#attempts.keys()]) this.#drop(socket);
  }

  #next(): void {
    this.#headStart?.cancel();
    const host = this.#left.shift();
    if (host === undefined) {
      if (this.#attempts.size === 0) this.#finish(this.#failure);
      return;
    }
    const { clock, limitMs } = this.#options;
    const socket = connect({ host, port: this.#port, noDelay: true });
    const limit = clock.after(limitMs, () =>
      this.#failed(socket, { kind: 'unreachable', text: `no answer from ${host} in ${limitMs} ms`, cause: 'timeout' }),
    );
    this.#attempts.set(socket, limit);
    socket.once('connect', () => this.#connected(socket, host));
    // The listener stays for the life of the socket. Without it, a later error would end the process.
    socket.on('error', (error) => this.#failed(socket, outageOf(error)));
    if (this.#left.length > 0) this.#headStart = clock.after(headStartMs, () => this.#next());
  }

  get #failure(): ProbeOutcome {
    return this.#outage ?? { kind: 'refused' };
  }

  #connected(socket: Socket, host: string): void {
    const { keep } = this.#options;
    if (keep !== undefined) {
      this.#forget(socket);
      keep(socket);
    }
    // Reports the address that was dialled, because only it contains the zone of a link-local address.
    this.#finish({ kind: 'reached', address: { host, port: this.#port } });
  }

  #failed(socket: Socket, outage: Unreachable | undefined): void {
    if (!this.#attempts.has(socket)) return;
    this.#outage = outage ?? this.#outage;
    this.#drop(socket);
    this.#next();
  }

  #finish(outcome: ProbeOutcome): void {
    if (this.#isOver) return;
    this.cancel();
    this.#done(outcome);
  }

  #drop(socket: Socket): void {
    this.#forget(socket);
    socket.destroy();
  }

  #forget(socket: Socket): void {
    this.#attempts.get(socket)?.cancel();
    this.#attempts.delete(socket);
  }
}

/** Undefined if the host has refused the connection. */
function outageOf(error: Error): Unreachable | undefined {
  const code = codeOf(error);
  if (code === 'ECONNREFUSED') return undefined;
  return { kind: 'unreachable', text: error.message, cause: code === 'ETIMEDOUT' ? 'timeout' : undefined };
}
