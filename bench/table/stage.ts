import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import type { HoldfastClient } from 'holdfast';
import { freePorts } from '../../test/support/ports.ts';
import { libraryAt } from '../adapters/holdfast.ts';
import { nowMs } from '../clock.ts';
import { CommandProcess } from '../processes/command-process.ts';
import { lineLogger } from '../sick/line-logger.ts';
import type { Report } from '../suite.ts';
import type { NodeSettings } from './node/messages.ts';
import { Nodes } from './nodes.ts';
import type { ReplicaAnswers, ReplicaCommands } from './replicas/messages.ts';

interface StageSettings extends Pick<NodeSettings, 'root' | 'thread' | 'limits'> {
  readonly folder: string;
  readonly rate: number;
  readonly report: Report;
}

/** A new cluster with the process of its replicas. It measures what happens during a step. */
export class Stage {
  readonly nodes: Nodes;
  readonly replicas: CommandProcess<ReplicaCommands, ReplicaAnswers>;
  readonly report: Report;
  /** The locks of `connect`'s clients that must stay held. */
  readonly kept: { readonly isHeld: boolean }[] = [];
  readonly #settings: StageSettings;
  readonly #endpoints: readonly string[];
  readonly #clients: HoldfastClient[] = [];
  #lost = 0;

  private constructor(settings: StageSettings, nodes: Nodes, endpoints: readonly string[]) {
    const { root, rate, report } = settings;
    this.#settings = settings;
    this.#endpoints = endpoints;
    this.nodes = nodes;
    this.report = report;
    this.replicas = new CommandProcess('replicas', new URL('replicas/main.js', import.meta.url), {
      root,
      endpoints,
      rate,
    });
  }

  static async with(settings: StageSettings, work: (stage: Stage) => Promise<void>): Promise<void> {
    const { root, thread, limits, folder } = settings;
    const endpoints = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const members = Object.fromEntries(endpoints.map((endpoint, at) => [`n${at}`, endpoint]));
    const nodes = new Nodes({ root, thread, limits, members, dataDir: await mkdtemp(join(folder, 'cluster-')) });
    const stage = new Stage(settings, nodes, endpoints);
    try {
      await Promise.all([stage.replicas.ready(), ...Object.keys(members).map((nodeId) => nodes.start(nodeId))]);
      await work(stage);
      stage.report('locks lost', '', stage.#lost + stage.kept.filter(({ isHeld }) => !isHeld).length);
    } finally {
      await Promise.allSettled(stage.#clients.map((client) => client.close()));
      await Promise.all([stage.replicas.kill(), nodes.kill()]);
    }
  }

  async connect(): Promise<HoldfastClient> {
    const { Holdfast } = await libraryAt(this.#settings.root);
    const client = await Holdfast.connect({ endpoints: this.#endpoints, logger: lineLogger('info', () => undefined) });
    this.#clients.push(client);
    return client;
  }

  /** Runs `work` while the replicas make their calls. Returns its time in milliseconds. */
  async step(name: string, work: () => Promise<unknown>): Promise<number> {
    const { nodes, replicas, report } = this;
    const [term] = await Promise.all([nodes.term(), nodes.ask('turn'), replicas.ask('begin', {})]);
    const fromMs = nowMs();
    await work();
    await nodes.caughtUp();
    const ms = nowMs() - fromMs;
    const { offered, failed, lost } = await replicas.ask('end', {});
    this.#lost = lost;
    report(`${name}: time`, 'ms', ms);
    if (!this.#settings.thread) report(`${name}: longest turn`, 'ms', Math.max(...(await nodes.ask('turn'))));
    report(`${name}: failed calls`, '%', (100 * failed) / Math.max(1, offered));
    report(`${name}: elections`, '', (await nodes.term()) - term);
    return ms;
  }

  /** The heap of the largest node in bytes. Not a number with a thread, whose garbage cannot be collected from here. */
  async heap(): Promise<number> {
    return this.#settings.thread ? Number.NaN : Math.max(...(await this.nodes.ask('heap')));
  }
}
