import { expect } from 'vitest';
import type {
  Answer,
  ChangeLimit,
  HoldName,
  OperatorAction,
  OperatorRequest,
  RevokedHold,
} from '../../src/commands/index.ts';
import type { Gateway, OpenOutcome, ReportedEnd, SessionListener } from '../../src/gateway/index.ts';
import { SimulatedCluster, type SimulatedClusterOptions } from '../../src/testing/index.ts';

type WithoutHeader<T> = T extends unknown ? Omit<T, 'session' | 'sequence' | 'mark'> : never;

/** A minimal client for one session. It has no deadlines of its own. */
export class TestClient implements SessionListener {
  readonly answers = new Map<number, Answer>();
  readonly history: Answer[] = [];
  readonly acknowledged: number[] = [];
  readonly takenAway: RevokedHold[] = [];
  readonly revokes: RevokedHold[] = [];
  readonly contentions: HoldName[] = [];
  ended_: ReportedEnd | undefined;
  endedBy: OperatorAction | undefined;
  session = 0;
  opening: OpenOutcome | undefined;
  #sequence = 0;
  readonly #runtime: Gateway;

  constructor(
    runtime: Gateway,
    options: { readonly nonce: string; readonly ttlMs?: number; readonly isHome?: boolean },
  ) {
    this.#runtime = runtime;
    const { nonce, ttlMs = 10_000, isHome = true } = options;
    runtime.open({ nonce, ttlMs, label: 'test', isHome }, this, (outcome) => {
      this.opening = outcome;
      if (outcome.ok) this.session = outcome.session;
    });
  }

  acquire(name: string, waits = true): number {
    const sequence = ++this.#sequence;
    this.#runtime.submit({ kind: 'acquire', session: this.session, sequence, mark: 0, name, mode: 'X', waits });
    return sequence;
  }

  release(name: string, token: number): number {
    const sequence = ++this.#sequence;
    this.#runtime.submit({ kind: 'release', session: this.session, sequence, mark: 0, name, token });
    return sequence;
  }

  /** Sends a request as an operator: a forced release, a revocation, the end of a session, or another limit. */
  order(order: WithoutHeader<OperatorRequest | ChangeLimit>): number {
    const sequence = ++this.#sequence;
    this.#runtime.submit({ ...order, session: this.session, sequence, mark: 0 });
    return sequence;
  }

  beat(counter: number): void {
    this.#runtime.beat(this.session, counter);
  }

  token(sequence: number): number {
    const answer = this.answers.get(sequence);
    if (answer?.kind !== 'granted') throw new Error(`not granted but ${answer?.kind}`);
    return answer.token;
  }

  answered(sequence: number, answer: Answer): void {
    this.answers.set(sequence, answer);
    this.history.push(answer);
  }

  beatAcknowledged(counter: number): void {
    this.acknowledged.push(counter);
  }

  holdRevoked(taken: RevokedHold): void {
    this.takenAway.push(taken);
  }

  revokeRequested(request: RevokedHold): void {
    this.revokes.push(request);
  }

  contended(hold: HoldName): void {
    this.contentions.push(hold);
  }

  ended(end: ReportedEnd, by?: OperatorAction): void {
    this.endedBy = by;
    this.ended_ = end;
  }
}

export const nonce = (n: number): string => n.toString(16).padStart(32, '0');

/** Opens a session of a new client at a node. */
export function openOn(
  cluster: SimulatedCluster,
  nodeId: string,
  n: number,
  options: { ttlMs?: number; isHome?: boolean } = {},
): TestClient {
  const client = new TestClient(cluster.runtime(nodeId), { nonce: nonce(n), ...options });
  cluster.time.until(() => client.opening !== undefined, 10_000, 'the session opens');
  expect(client.opening?.ok).toBe(true);
  return client;
}

/** Acquires a lock and returns its token. */
export function grantedTo(cluster: SimulatedCluster, client: TestClient, name: string): number {
  const sequence = client.acquire(name);
  cluster.time.until(() => client.answers.get(sequence)?.kind === 'granted', 20_000, `${name} is granted`);
  return client.token(sequence);
}

/** The node ids of most clusters. */
export const three = ['a', 'b', 'c'];

interface ReadyOptions extends SimulatedClusterOptions {
  readonly wrapStore?: SimulatedCluster['wrapStore'];
  readonly servedLevel?: number | undefined;
}

/** Returns the property `key`. Methods stay bound to `of`, for proxies. */
export function bound(of: object, key: string | symbol): unknown {
  const value: unknown = Reflect.get(of, key);
  return typeof value === 'function' ? value.bind(of) : value;
}

/** A cluster of three nodes that is ready. */
export function readyCluster({ wrapStore, servedLevel, ...options }: ReadyOptions = {}): {
  readonly cluster: SimulatedCluster;
  readonly leader: string;
  readonly followers: readonly [string, string];
} {
  const cluster = new SimulatedCluster(three, options);
  if (wrapStore !== undefined) cluster.wrapStore = wrapStore;
  cluster.servedLevelOf = () => servedLevel;
  cluster.startAll();
  const leader = cluster.untilReady();
  const [first = '', second = ''] = cluster.followers();
  return { cluster, leader, followers: [first, second] };
}
