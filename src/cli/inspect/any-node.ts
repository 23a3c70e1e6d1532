import type { HoldfastClient } from '../../api/provider/index.ts';
import { raceClock, systemClock } from '../../platform/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { endpointsFrom } from '../common/endpoints.ts';

/** A search for a member gets at least this many milliseconds, and `connect` waits no longer for it. */
const searchMsMin = 1_000;

const leaderless = { requireLeader: false, waitForLeader: false } as const;

/**
 * A connection that needs no leader, and prefers a member to a blank node. A client stays with the first node that
 * answers. But blank nodes refuse one that names its cluster, so such a client takes over when a member is found.
 */
export class AnyNode implements AsyncDisposable {
  readonly #flags: ClientFlags;
  readonly #first: HoldfastClient;
  readonly #closing = new AbortController();
  #ofCluster: HoldfastClient | undefined;
  #search: Promise<void> | undefined;

  private constructor(flags: ClientFlags, first: HoldfastClient) {
    this.#flags = flags;
    this.#first = first;
  }

  /** Fails like `connectWith` if no node answers. */
  static async connect(flags: ClientFlags): Promise<AnyNode> {
    const anyNode = new AnyNode(flags, await connectWith(flags, { requireLeader: false }));
    await raceClock(systemClock, searchMsMin, anyNode.preferMember());
    return anyNode;
  }

  get client(): HoldfastClient {
    return this.#ofCluster ?? this.#first;
  }

  /** If the node is blank, asks all endpoints for a member. Never rejects. */
  preferMember(): Promise<void> {
    this.#search ??= this.#leaveBlankNode()
      .catch(() => undefined)
      .finally(() => {
        this.#search = undefined;
      });
    return this.#search;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#search;
    await Promise.all([this.#first.close(), this.#ofCluster?.close()]);
  }

  async #leaveBlankNode(): Promise<void> {
    if (this.#ofCluster !== undefined) return;
    const flags = this.#flags;
    const found = new AbortController();
    const late = AbortSignal.timeout(Math.max(searchMsMin, Math.round(flags.connectTimeout)));
    const signal = AbortSignal.any([this.#closing.signal, found.signal, late]);
    if ((await this.#first.status({ signal })).members.length > 0) return;
    const asked = endpointsFrom(flags, process.env).map((endpoint) => clusterAt(endpoint, flags, signal));
    const clusterId = await Promise.any(asked).finally(() => found.abort());
    this.#ofCluster = await connectWith(flags, { ...leaderless, clusterId });
  }
}

/** Rejects unless a member answers at this endpoint. */
async function clusterAt(endpoint: string, flags: ClientFlags, signal: AbortSignal): Promise<string> {
  await using client = await connectWith(flags, { ...leaderless, endpoints: [endpoint] });
  const { clusterId, members } = await client.status({ signal });
  if (clusterId === undefined || members.length === 0) throw new Error(`the node at ${endpoint} is blank`);
  return clusterId;
}
