import type { HoldfastClient } from '../../src/index.ts';
import { Sidecar } from '../../src/sidecar/index.ts';
import { type NodeClock, RandomStream, seededRandom } from '../../src/testing/index.ts';
import { TestCluster } from '../../src/testing/test-cluster.ts';
import { checkTestClusterOptions, type TestClusterOptions } from '../../src/testing/test-cluster-options.ts';
import { checkAnswer } from './openapi.ts';

/** An answer, with the fields of all kinds of bodies. */
export interface Reply {
  readonly status: number;
  readonly id: string;
  readonly validFor: number;
  readonly fencingToken?: number;
  readonly locks: readonly { readonly name: string; readonly fencingToken: number }[];
  readonly code?: string;
  readonly reason?: string;
  readonly outcome?: string;
  readonly detail?: string;
}

/** What a caller may rely on for one lock. */
interface Certainty {
  readonly id: string;
  readonly name: string;
  readonly token: number;
  until: number;
}

/**
 * A cluster in virtual time with sidecars. It checks each answer against the OpenAPI file, and watches the sidecars' promises from the
 * side of the cluster: for each lock that a sidecar grants, it notes when the hold ends in the lock table.
 */
export class Scene implements AsyncDisposable {
  readonly cluster: TestCluster;
  /** A client that no test disturbs. */
  readonly witness: HoldfastClient;
  /** How often each kind of answer was given, such as `renew 410 expired`. */
  readonly #counts: Map<string, number>;
  readonly #clocks: ReadonlyMap<string, NodeClock>;
  readonly #certainties: Certainty[] = [];
  /** By token: when the hold ended, and its session if it was lost. A forced release counts as late enough, as in G8. */
  readonly #ends = new Map<number, { readonly at: number; readonly lostWith?: number }>();
  readonly #closedByForce = new Set<number | undefined>();

  private constructor(cluster: TestCluster, clocks: ReadonlyMap<string, NodeClock>, counts: Map<string, number>) {
    this.cluster = cluster;
    this.witness = cluster.client('witness');
    this.#clocks = clocks;
    this.#counts = counts;
  }

  static async start(options: TestClusterOptions = {}, counts = new Map<string, number>()): Promise<Scene> {
    const clocks = new Map<string, NodeClock>();
    const cluster = await TestCluster.start({
      ...checkTestClusterOptions({ networkDelay: 1, ...options }),
      wrappers: {
        node: ({ open, listener }) => open(listener),
        client: ({ name, open, listener }, clock) => {
          clocks.set(name, clock);
          return open(listener);
        },
      },
    });
    const scene = new Scene(cluster, clocks, counts);
    scene.#watchEnds().catch(() => undefined);
    await cluster.settle(scene.witness.list());
    return scene;
  }

  /** Starts a sidecar on a host of this name. */
  async sidecar(name = 'sidecar', wrap = (client: HoldfastClient): Provider => client): Promise<SimulatedSidecar> {
    const provider = this.cluster.client(name);
    await this.cluster.settle(provider.list());
    const clock = this.#clocks.get(name) as NodeClock;
    return new SimulatedSidecar(this, wrap(provider), clock, this.#clocks.size);
  }

  count(what: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
  }

  /** A caller has got this answer to a request that it sent at `sentAt`. */
  promised(id: string, sentAt: number, { validFor, locks }: Reply): void {
    for (const { name, fencingToken: token } of locks ?? []) this.#certainties.push({ id, name, token, until: 0 });
    if (validFor === 0) return;
    for (const each of this.#certainties) if (each.id === id) each.until = Math.max(each.until, sentAt + validFor);
  }

  /** A caller asks for the release. */
  renounced(id: string): void {
    for (const each of this.#certainties) if (each.id === id) each.until = Math.min(each.until, this.cluster.now);
  }

  /** Waits until no lock is held or waited for, and returns the promises that were broken. */
  async brokenPromises(withinMs = 30_000): Promise<readonly string[]> {
    const { cluster } = this;
    const giveUpAt = cluster.now + withinMs;
    while ((await cluster.settle(this.witness.list())).locks.length > 0) {
      if (cluster.now > giveUpAt) throw new Error('a lock stays held');
      await cluster.advance(500);
    }
    await cluster.advance(10);
    return this.#certainties.flatMap(({ name, token, until }) => {
      const { at: endedAt, lostWith } = this.#ends.get(token) ?? {};
      if (this.#closedByForce.has(lostWith)) return [];
      if (endedAt === undefined) return [`the end of ${name} with token ${token} was not seen`];
      return endedAt < until ? [`${name} was promised until ${until}, and ended at ${endedAt}`] : [];
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.close();
  }

  async #watchEnds(): Promise<void> {
    for await (const event of this.witness.events()) {
      const at = this.cluster.now;
      if (event.kind === 'released') this.#ends.set(event.token, { at });
      if (event.kind === 'lost') {
        this.#ends.set(event.token, {
          at: event.by === undefined ? at : Number.POSITIVE_INFINITY,
          lostWith: event.session,
        });
      }
      if (event.kind === 'session-ended' && event.by !== undefined) this.#closedByForce.add(event.session);
    }
  }
}

type Provider = ConstructorParameters<typeof Sidecar>[0]['provider'];

/** A sidecar without a socket. Requests wait while its host is paused. */
export class SimulatedSidecar {
  readonly log: string[] = [];
  readonly #scene: Scene;
  readonly #clock: NodeClock;
  readonly #sidecar: Sidecar;
  #stopped: Promise<void> | undefined;

  constructor(scene: Scene, provider: Provider, clock: NodeClock, seed: number) {
    this.#scene = scene;
    this.#clock = clock;
    this.#sidecar = new Sidecar({
      provider,
      clock,
      random: seededRandom(new RandomStream(seed, 'ids')),
      log: (line) => this.log.push(line),
    });
  }

  /** Abort `connection` to disconnect. */
  async acquire(body: unknown, connection = new AbortController()): Promise<Reply> {
    const sentAt = this.#scene.cluster.now;
    const reply = await this.call('POST', '/v1/holds', Buffer.from(JSON.stringify(body)), connection);
    if (reply.status === 201) this.#scene.promised(reply.id, sentAt, reply);
    return reply;
  }

  async renew(id: string): Promise<Reply> {
    const sentAt = this.#scene.cluster.now;
    const reply = await this.call('POST', `/v1/holds/${id}/renew`);
    if (reply.status === 200) this.#scene.promised(id, sentAt, reply);
    return reply;
  }

  release(id: string): Promise<Reply> {
    this.#scene.renounced(id);
    return this.call('DELETE', `/v1/holds/${id}`);
  }

  stop(graceMs: number): Promise<void> {
    this.#stopped ??= this.#running().then(() => this.#sidecar.stop(graceMs));
    return this.#stopped;
  }

  async call(
    method: string,
    path: string,
    body = new Uint8Array(),
    connection = new AbortController(),
  ): Promise<Reply> {
    await this.#running();
    const answer = await this.#sidecar.answer({ method, target: path, body, beginWait: () => connection });
    const reply = { ...answer.body, status: answer.status } as Reply;
    const kind = [checkAnswer({ method, path, status: answer.status, body: answer.body }), reply.reason ?? reply.code];
    this.#scene.count(kind.join(' ').trim());
    return reply;
  }

  #running(): Promise<void> {
    return new Promise((resolve) => this.#clock.deliver(resolve));
  }
}
