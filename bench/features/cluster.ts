import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../../test/support/ports.ts';
import { until } from '../clock.ts';
import { CommandProcess } from '../processes/command-process.ts';
import type { Run } from '../suite.ts';
import type { CallerAnswers, CallerCommands, CallerSettings } from './messages.ts';

export type Caller = CommandProcess<CallerCommands, CallerAnswers>;

const start = (name: string, settings: CallerSettings): Caller =>
  new CommandProcess(name, new URL('caller/main.ts', import.meta.url), settings);

/** Three processes with an embedded node each. All its processes end with the benchmark. */
export class Cluster {
  readonly #settings: CallerSettings;
  readonly #nodes: readonly Caller[];

  private constructor(settings: CallerSettings, nodes: readonly Caller[]) {
    this.#settings = settings;
    this.#nodes = nodes;
  }

  static async start(run: Run, thread: boolean, locks: number): Promise<Cluster> {
    const folder = await mkdtemp(join(run.folder, 'cluster-'));
    const endpoints = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const members = Object.fromEntries(endpoints.map((endpoint, at) => [`n${at}`, endpoint]));
    const settings = { root: run.root, folder, endpoints };
    const nodes = Object.entries(members).map(([nodeId, listen]) =>
      start(nodeId, { ...settings, node: { nodeId, listen, members, thread, dataDir: join(folder, nodeId) } }),
    );
    await Promise.all(nodes.map((node) => node.ready()));
    const cluster = new Cluster(settings, nodes);
    await (await cluster.follower()).ask('fill', { locks });
    return cluster;
  }

  /** Two of three embedded nodes are followers, so that is the usual place of a caller. */
  follower(): Promise<Caller> {
    return until('a follower', async () => {
      const roles = await Promise.all(this.#nodes.map((node) => node.ask('role', {})));
      return this.#nodes.find((_, at) => roles[at]?.isFollower);
    });
  }

  /** A new process with a client. */
  async client(name: string): Promise<Caller> {
    const client = start(name, this.#settings);
    await client.ready();
    return client;
  }
}
