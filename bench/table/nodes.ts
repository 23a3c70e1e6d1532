import { join } from 'node:path';
import { nowMs, sleepUntil, until } from '../clock.ts';
import { CommandProcess } from '../processes/command-process.ts';
import { freezeUntil } from '../processes/freeze.ts';
import type { NodeAnswers, NodeCommands, NodeSettings } from './node/messages.ts';

export type NodeProcess = CommandProcess<NodeCommands, NodeAnswers>;

const periodMs = 100;

/** The processes of a cluster. */
export class Nodes {
  readonly #settings: Omit<NodeSettings, 'nodeId'>;
  readonly #started: NodeProcess[] = [];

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
  throttle(runMs: number): void {
    const fromMs = nowMs();
    const throttleOne = async (node: NodeProcess, firstMs: number): Promise<void> => {
      for (let atMs = firstMs; node.isAlive; atMs += periodMs) {
        await freezeUntil([node.pid], atMs);
        await sleepUntil(atMs + runMs);
      }
    };
    for (const [at, node] of this.alive.entries()) void throttleOne(node, fromMs + (at * periodMs) / this.alive.length);
  }
}
