import { join } from 'node:path';
import { freePorts } from '../../test/support/ports.ts';
import type { HoldfastNodeSettings } from '../adapters/settings.ts';
import { nowMs, until } from '../clock.ts';
import { LoadProcess } from '../processes/load-process.ts';
import type { Deployment, Place } from './deployment.ts';
import { type Feature, type FeatureOptions, featureOptions } from './feature.ts';

const nodeIds = ['a', 'b', 'c'] as const;

/** A node this close to the leader's log has caught up. */
const lagMax = 1_000;

/** A snapshot of a million locks takes its time. */
export const catchUpTimeoutMs = 180_000;

/** What differs from the defaults. */
export interface HoldfastChoice {
  readonly countsSnapshots?: boolean;
  readonly features?: readonly Feature[];
  /** Further options of all nodes. */
  readonly options?: HoldfastNodeSettings['options'];
}

/** What differs for one start of a node. */
interface NodeChoice {
  readonly options?: HoldfastNodeSettings['options'];
}

export class HoldfastDeployment implements Deployment {
  readonly #root: string;
  readonly #folder: string;
  readonly #members: Readonly<Record<string, string>>;
  readonly #choice: HoldfastChoice;
  readonly #feature: FeatureOptions;
  readonly #nodes: Map<string, LoadProcess> = new Map();
  readonly #contenders: LoadProcess[] = [];
  #remote: LoadProcess | undefined;

  private constructor(
    parts: { readonly root: string; readonly folder: string; readonly members: Readonly<Record<string, string>> },
    choice: HoldfastChoice,
    feature: FeatureOptions,
  ) {
    this.#root = parts.root;
    this.#folder = parts.folder;
    this.#members = parts.members;
    this.#choice = choice;
    this.#feature = feature;
  }

  static async start(root: string, folder: string, choice: HoldfastChoice = {}): Promise<HoldfastDeployment> {
    const ports = await freePorts(nodeIds.length);
    const members = Object.fromEntries(nodeIds.map((id, at) => [id, `127.0.0.1:${ports[at]}`]));
    const feature = await featureOptions(choice.features ?? [], { nodeIds, root, folder });
    const deployment = new HoldfastDeployment({ root, folder, members }, choice, feature);
    try {
      for (const id of nodeIds) deployment.startNode(id);
      await Promise.all(deployment.three.map((generator) => generator.ready()));
      deployment.#remote = deployment.#client('remote');
      await deployment.#remote.ready();
    } catch (error) {
      await deployment.close();
      throw error;
    }
    return deployment;
  }

  get three(): readonly LoadProcess[] {
    return [...this.#nodes.values()];
  }

  /** The nodes that have not been killed. */
  get living(): readonly LoadProcess[] {
    return this.three.filter(({ isAlive }) => isAlive);
  }

  get generators(): readonly LoadProcess[] {
    return [...this.three, ...(this.#remote === undefined ? [] : [this.#remote])];
  }

  get pids(): readonly number[] {
    return this.generators.map(({ pid }) => pid);
  }

  get serverPids(): readonly number[] {
    return this.three.map(({ pid }) => pid);
  }

  get endpoints(): readonly string[] {
    return Object.values(this.#members);
  }

  async at(place: Place): Promise<LoadProcess> {
    if (place === 'remote') return known(this.#remote);
    const leader = await this.leader();
    return place === 'leader'
      ? leader
      : known(this.three.find((generator) => generator !== leader && generator.isAlive));
  }

  /** The node that leads, once another one follows it. */
  async leader(): Promise<LoadProcess> {
    return await until('a leader', async () => {
      const { living } = this;
      const views = await Promise.all(living.map((generator) => generator.ask('status', {})));
      const leads = living.find((_, at) => views[at]?.isLeader === true);
      const followers = views.filter(({ isLeader, leader }) => !isLeader && leader === leads?.name);
      return followers.length > 0 && leads;
    });
  }

  async contender(): Promise<LoadProcess> {
    const contender = this.#client('contender');
    this.#contenders.push(contender);
    await contender.ready();
    return contender;
  }

  async killLeader(): Promise<number> {
    const leader = await this.leader();
    const killedAt = nowMs();
    await leader.kill();
    return killedAt;
  }

  async restartKilled(): Promise<void> {
    for (const [id, generator] of [...this.#nodes]) {
      if (generator.isAlive) continue;
      await this.startNode(id).ready();
      await this.caughtUp(id);
    }
  }

  /** Starts a node, again if it was there before. */
  startNode(id: string, { options }: NodeChoice = {}): LoadProcess {
    const settings: HoldfastNodeSettings = {
      kind: 'holdfast-node',
      root: this.#root,
      nodeId: id,
      members: this.#members,
      dataDir: this.dataDirOf(id),
      countsSnapshots: this.#choice.countsSnapshots,
      options: { ...this.#feature.nodes[id], ...this.#choice.options, ...options },
    };
    const generator = new LoadProcess(id, settings);
    this.#nodes.set(id, generator);
    return generator;
  }

  dataDirOf(id: string): string {
    return join(this.#folder, id);
  }

  /** Waits until `id` has applied the log up to `index`, or is close to the leader's end. */
  async caughtUp(id: string, index?: number): Promise<void> {
    const generator = known(this.#nodes.get(id));
    const hasCaughtUp = async (): Promise<boolean> => {
      const { appliedIndex = 0 } = await generator.ask('status', {});
      if (index !== undefined) return appliedIndex >= index;
      const leader = await (await this.leader()).ask('status', {});
      return appliedIndex + lagMax > (leader.commitIndex ?? Number.POSITIVE_INFINITY);
    };
    await until(`${id} to catch up`, hasCaughtUp, catchUpTimeoutMs);
  }

  /** Waits until each living node has applied all that any of them has by now. */
  async allCaughtUp(): Promise<void> {
    const views = await Promise.all(this.living.map((generator) => generator.ask('status', {})));
    const index = Math.max(...views.map(({ appliedIndex = 0 }) => appliedIndex));
    await Promise.all(this.living.map(({ name }) => this.caughtUp(name, index)));
  }

  /** Like `close`, but without the time that a node with a large table takes for that. */
  async kill(): Promise<void> {
    await Promise.all(this.generators.map((generator) => generator.kill()));
    await this.close();
  }

  async close(): Promise<void> {
    this.#feature.stop();
    await Promise.all(this.#contenders.map((contender) => contender.kill()));
    await this.#remote?.stop();
    await Promise.all(this.three.map((generator) => generator.stop()));
  }

  #client(name: string): LoadProcess {
    const { endpoints } = this;
    const settings = { kind: 'holdfast-client', root: this.#root, endpoints } as const;
    return new LoadProcess(name, { ...settings, options: this.#feature.client });
  }
}

function known(generator: LoadProcess | undefined): LoadProcess {
  if (generator === undefined) throw new Error('this load generator was not started');
  return generator;
}
