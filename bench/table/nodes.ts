import { join } from 'node:path';
import { until } from '../clock.ts';
import { CommandProcess } from '../processes/command-process.ts';
import type { NodeAnswers, NodeCommands, NodeSettings } from './node/messages.ts';
import type { ThrottleSettings } from './throttle/messages.ts';

export type NodeProcess = CommandProcess<NodeCommands, NodeAnswers>;

/** The processes of a cluster. */
export class Nodes {
  readonly #settings: Omit<NodeSettings, 'nodeId'>;
  readonly #started: NodeProcess[] = [];
  #throttle: CommandProcess<object, object> | undefined;

  /** Each node gets a folder below `dataDir`. */
  constructor(settings: Omit<NodeSettings, 'nodeId'>) {
    this.#settings = settings;
  }

  get alive(): readonly NodeProcess[] {
    return this.#started.filter(({ isAlive }) => isAlive);
  }

  async start(nodeId: string): Promise<NodeProcess> {
    const settings = { ...this.#settings, nodeId, dataDir: join(this.#settings.dataDir, nodeId) };
    const node: NodeProcess = new CommandProcess(nodeId, new URL('node/main.js', import.meta.url), settings);
    this.#started.push(node);
    await node.ready();
    return node;
  }

  ask<K extends keyof NodeAnswers>(kind: K): Promise<NodeAnswers[K][]> {
    return Promise.all(this.alive.map((node) => node.ask(kind, {})));
  }

  leader(): Promise<NodeProcess> {
    return until('a leader', async () => this.alive[(await this.ask('status')).findIndex(({ isLeader }) => isLeader)]);
  }

  async term(): Promise<number> {
    return Math.max(...(await this.ask('status')).map(({ term }) => term));
  }

  async caughtUp(): Promise<void> {
    const applied = async (): Promise<number[]> => (await this.ask('status')).map(({ appliedIndex }) => appliedIndex);
    const index = Math.max(...(await applied()));
    await until('all nodes to catch up', async () => Math.min(...(await applied())) >= index, 120_000);
  }

  /** From now on each node runs for `runMs` in each 100 ms, at another time than the others. */
  async throttle(runMs: number): Promise<void> {
    const settings: ThrottleSettings = { pids: this.alive.map(({ pid }) => pid), runMs };
    this.#throttle = new CommandProcess('throttle', new URL('throttle/main.js', import.meta.url), settings);
    await this.#throttle.ready();
  }

  async kill(): Promise<void> {
    await this.#throttle?.kill();
    await Promise.all(this.alive.map((node) => node.kill()));
  }
}
