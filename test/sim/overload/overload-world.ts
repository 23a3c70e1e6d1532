import { commitNotice } from '../../../raft/index.ts';
import type { Query } from '../../../src/gateway/index.ts';
import type { HoldfastProvider } from '../../../src/index.ts';
import type { Observer } from '../../../src/node/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import type { NodeClock } from '../../../src/testing/index.ts';
import { ProviderWorld } from '../world/provider-world.ts';
import { Threads } from '../world/threads.ts';
import type { OverloadConditions } from './conditions.ts';
import { OverloadOracle } from './oracle.ts';
import { Processor } from './processor.ts';
import { SpikeOracle } from './spike-oracle.ts';
import { TableWatch } from './table-watch.ts';

export const ttlMs = 10_000;

/** Real nodes are about a hundred times faster. With their lanes, one batch would block a simulated node for seconds. */
const limits = { inProgressMax: 16, aloneInProgressMax: 64, delayedCommitBytesMax: 512 };

/** A process that makes calls. */
export interface CallingProcess {
  readonly host: string;
  readonly provider: HoldfastProvider;
  /** Its event loop. An embedded node without a thread shares it. */
  readonly clock: NodeClock;
}

/** A cluster of three nodes whose commands and queries take time, and the processes that use it. */
export class OverloadWorld extends ProviderWorld {
  readonly conditions: OverloadConditions;
  readonly oracle: OverloadOracle = new OverloadOracle(this);
  readonly spikes: SpikeOracle = new SpikeOracle(this);
  readonly watch: TableWatch = new TableWatch(this.oracle);
  readonly clientNames: readonly string[];
  /** By node. */
  readonly processors: Map<string, Processor> = new Map();
  /** The running processes that make calls. */
  callers: readonly CallingProcess[] = [];
  readonly #threads: Threads;
  /** By node: the index of the last entry that it has applied. */
  readonly #applied = new Map<string, number>();

  constructor(conditions: OverloadConditions) {
    const { seed, linkMs, clients, maxEventLoopBlock } = conditions;
    const threads = new Threads({ seed, sessionTtl: ttlMs, maxEventLoopBlock });
    super(['a', 'b', 'c'], { seed, ttlMs, limits, wrappers: threads });
    this.conditions = conditions;
    this.clientNames = Array.from({ length: clients }, (_, at) => `p${at + 1}`);
    this.#threads = threads;
    this.cluster.linkMs = (from) => linkMs + (this.processors.get(from)?.busyMs ?? 0);
    this.cluster.observerOf = (nodeId) => this.#observerOf(nodeId);
    this.#countEarlyNotices();
  }

  override start(nodeId: string): void {
    super.start(nodeId);
    const processor = new Processor(this.time, this.cluster.clock(nodeId));
    this.processors.set(nodeId, processor);
    const runtime = this.cluster.runtime(nodeId);
    const query = runtime.query.bind(runtime);
    runtime.query = (asked, done) => {
      processor.spend(this.conditions.workMs / (comparesNodes(asked) ? realSpeedup : 1));
      query(asked, done);
    };
    if (this.conditions.nodesCall) runtime.whenReady(() => this.#add(nodeId, this.hosts.node(nodeId)));
  }

  override kill(nodeId: string): void {
    this.callers = this.callers.filter(({ host }) => host !== nodeId);
    this.oracle.died(nodeId);
    super.kill(nodeId);
    this.#threads.byHost.get(nodeId)?.application.kill();
  }

  startClients(): void {
    for (const name of this.clientNames) this.#add(name, this.startClient(name).provider);
  }

  override close(): Promise<void> {
    this.callers = [];
    return super.close();
  }

  #add(host: string, provider: HoldfastProvider): void {
    const thread = this.#threads.byHost.get(host);
    const clock = thread?.application ?? this.hosts.clock(host);
    this.count(`${this.nodeIds.includes(host) ? 'nodes' : 'clients'} ${thread ? 'with' : 'without'} a thread`);
    this.callers = [...this.callers, { host, provider, clock }];
  }

  #countEarlyNotices(): void {
    const { leaving } = this.cluster;
    this.cluster.leaving = (from, to, packet) => {
      leaving(from, to, packet);
      if (packet.kind !== 'raft' || packet.message.kind !== 'append' || packet.message.request !== commitNotice) return;
      if (packet.message.commit > (this.#applied.get(from) ?? 0))
        this.count('commits announced before they are applied');
    };
  }

  #observerOf(nodeId: string): Observer {
    const ignore = (): void => undefined;
    const applied: Observer['applied'] = (entry, events, table) => {
      this.#applied.set(nodeId, entry.index);
      if (entry.kind !== 'commands' || this.faults.isOver) return;
      const { commands } = decodeBatch(entry.payload);
      // A node replays its log in no time. At this speed, a restart would take as long as the run so far.
      if (this.cluster.runtime(nodeId).isReady)
        this.processors.get(nodeId)?.spend(commands.length * this.conditions.workMs);
      this.watch.applied(entry.index, commands, events, table);
    };
    return { began: ignore, stepped: ignore, asked: ignore, installed: ignore, applied };
  }
}

/** About how many times faster real nodes serve many small clients. */
const realSpeedup = 25;

/**
 * Whether a client with late results sends this read to compare its nodes. Clients space such reads for the speed of real nodes,
 * so they cost what they do there. At the price of a command, those of fifty clients would take a quarter of the leader's time.
 */
function comparesNodes(query: Query): boolean {
  return query.kind === 'position' && query.session === 0;
}
