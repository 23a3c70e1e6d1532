import { ConnectionError, type LockError, NotReadyError } from '../../errors.ts';
import { errorFor, type Failure } from '../../gateway/index.ts';
import {
  systemClock as clock,
  keepProcessAlive,
  limitOpening,
  messageOf,
  systemRandom as random,
  type Timer,
} from '../../platform/index.ts';
import { connectClient } from '../../transport/index.ts';
import { type HostListener, measuredFleetProcess } from '../contract/index.ts';
import type { CheckedNode, Health } from '../embedded/index.ts';
import { healthOf } from '../embedded/index.ts';
import { SwitchingHost } from '../remote/index.ts';
import { ClusterSearch } from './cluster-search.ts';
import { discovererOf } from './discovery.ts';
import { foundingIsForbidden, JoiningProcess } from './joining-process.ts';
import type { JoiningSettings } from './joining-settings.ts';
import { OwnDirectory } from './own-directory.ts';
import { StatusProbes } from './status-probes.ts';

/** Founders wait some seconds for members of an existing cluster, so a first start is slow only after this. Milliseconds. */
const warnAfterMs = 20_000;

/** The resources of a process with `join: 'auto'`: its connection, its node at times, and its health checks. */
export class JoiningHost extends SwitchingHost {
  readonly #settings: JoiningSettings;
  readonly #listener: HostListener;
  readonly #joining: JoiningProcess;
  readonly #probes: StatusProbes;
  readonly #fileWatches: readonly (Timer | undefined)[];
  readonly #release = keepProcessAlive();
  readonly #health: Health | undefined;
  #closing: Promise<void> | undefined;

  private constructor(settings: JoiningSettings, listener: HostListener) {
    const { own, founders } = settings;
    const { nodeId, logger, insecure, sessionTtl } = own;
    const certificates = own.tls?.certificates;
    const tls = certificates && { certificates: () => certificates.current };
    const dialling = { clock, random, logger, label: nodeId, insecure, tls };
    const pingIntervalMs = Math.min(1_000, sessionTtl / 10);
    super({ ...dialling, pingIntervalMs, whyNeverServed: () => this.#whyNeverServed }, listener);
    this.#settings = settings;
    this.#listener = listener;
    this.#fileWatches = [certificates?.watch({ clock, logger }, () => undefined), own.access.watch({ clock, logger })];
    this.#probes = new StatusProbes({ ...dialling, dial: connectClient });
    const search = new ClusterSearch({
      founders,
      random,
      discover: discovererOf(settings.discover, { clock, logger }),
      probe: (address, done) => this.#probes.ask(address, done),
    });
    const directory = new OwnDirectory(settings);
    this.#joining = new JoiningProcess({
      nodeId,
      isFounder: Object.hasOwn(founders, nodeId),
      mayFound: !settings.isFounded,
      clock,
      random,
      logger,
      connection: this.connection,
      search,
      readData: directory.read,
      hasDataFiles: directory.hasDataFiles,
      start: directory.start,
      setAside: directory.setAside,
      beginLeave: directory.beginLeave,
      endLeave: directory.endLeave,
    });
    this.#health = healthOf(own, {
      node: () => this.#checked(),
      measured: measuredFleetProcess(this, nodeId),
      listener,
    });
  }

  /**
   * Resolves when a node serves this process, or with `waitForLeader: false`, when the search for one has begun. After a
   * failure everything is closed again.
   */
  static async open(settings: JoiningSettings, listener: HostListener): Promise<JoiningHost> {
    const host = new JoiningHost(settings, listener);
    await host.#open();
    return host;
  }

  async #open(): Promise<void> {
    try {
      await this.#health?.listen().catch((cause: unknown) => {
        throw new ConnectionError(`healthListen: ${messageOf(cause)}`, { cause });
      });
      if (!this.#settings.own.waitForLeader) return this.#searchInBackground();
      this.#listener.waiting?.(this);
      const failure = await this.#served();
      if (failure !== undefined) throw failure;
    } catch (error) {
      await this.shutDown(0);
      throw error;
    }
  }

  /** Reads the files of certificates and permissions again, for the process as a client and for its node. */
  override async reload(): Promise<void> {
    const { tls, access, logger } = this.#settings.own;
    await Promise.all([tls?.certificates.reload({ clock, logger }), access.reload({ logger })]);
  }

  override drain(): void {
    this.#health?.retire();
    this.#joining.drain();
  }

  override retire(): void {
    this.drain();
  }

  async dismissLargeCrowd(longestMs: number): Promise<void> {
    const limits = { stopMs: this.#settings.own.closeTimeout, longestMs };
    this.drain();
    const service = this.#joining.node?.service;
    if (service !== undefined) await new Promise<void>((resolve) => service.dismissLargeCrowd(limits, resolve));
  }

  /** Stops the node of this process, if it has one, and closes everything. Never rejects. */
  override shutDown(leftMs: number): Promise<void> {
    this.#closing ??= this.#shutDown(leftMs);
    return this.#closing;
  }

  async #shutDown(leftMs: number): Promise<void> {
    await new Promise<void>((resolve) => this.#joining.close(leftMs, resolve));
    this.gateway.close();
    this.#probes.close();
    for (const watch of this.#fileWatches) watch?.cancel();
    await this.#health?.close();
    this.#release();
  }

  /** A process that has never found a cluster may listen on no other port, so its health checks say what it waits for. */
  #checked(): CheckedNode {
    const { checked } = this.#joining;
    const reason = this.#whyNeverServed?.text;
    return reason === undefined ? checked : { ...checked, status: () => ({ ...checked.status(), reason }) };
  }

  /** Undefined before the first search has ended, and once a cluster was found. */
  get #whyNeverServed(): Failure | undefined {
    const { node, gateway } = this.connection;
    if (node !== undefined || gateway.clusterId !== undefined || this.#joining.lastSearch === undefined)
      return undefined;
    return { code: 'NOT_READY', text: whyNot(this.#settings, this.#joining, gateway.delay) };
  }

  /** What would have made `open` reject, such as a port that is in use, ends the provider instead. */
  #searchInBackground(): void {
    let isOpening = true;
    this.gateway.start(() => {
      isOpening = false;
    });
    this.#joining.start((failure) => {
      if (!isOpening) return;
      isOpening = false;
      this.#settings.own.logger.error({ code: failure.code }, `this process cannot join: ${failure.text}`);
      this.#listener.failed(failure);
      // Not within this call, because the search goes on after it.
      clock.soon(() => void this.shutDown(0));
    });
  }

  #served(): Promise<Error | undefined> {
    const { readyTimeout, signal, logger, nodeId: label } = this.#settings.own;
    const reason = (ms: number): LockError =>
      new NotReadyError(`no cluster after ${ms} ms: ${whyNot(this.#settings, this.#joining, this.gateway.delay)}`);
    return new Promise((resolve) => {
      const timer = limitOpening({ clock, logger, readyTimeout, signal, label, reason, warnAfterMs }, resolve);
      const finish = (failure?: Failure): void => {
        timer.cancel();
        resolve(failure && errorFor(failure));
      };
      this.gateway.start(() => finish());
      // Later, the process goes on as a client.
      this.#joining.start(finish);
    });
  }
}

const ifDisksAreLost =
  'If they are running, and voters have lost their data, see "The majority is lost" in docs/recovery/machines.md';

/** Says what was found, and what to do next. */
function whyNot(
  { own, founders, isFounded }: JoiningSettings,
  { lastSearch, outage: ownOutage }: JoiningProcess,
  outage: Failure | undefined,
): string {
  const names = Object.keys(founders).join(', ');
  if (lastSearch?.foreign !== undefined) return `${lastSearch.foreign.text}: give all processes the same founders`;
  if (ownOutage !== undefined) return ownOutage.text;
  if (lastSearch?.cluster !== undefined) return outage?.text ?? 'the cluster was found, but is not serving yet';
  const found = `no cluster was found at the founders (${names}) and ${lastSearch?.discovered ?? 0} discovered addresses`;
  if (isFounded) return `${found}, and ${foundingIsForbidden}`;
  if (Object.hasOwn(founders, own.nodeId)) {
    return `${found}. A new one is founded when all founders run with empty data directories and reach each other: start them. ${ifDisksAreLost}`;
  }
  return `${found}. ${own.nodeId} is not a founder, so it cannot start a new cluster: start processes with the node ids of the founders, or correct the option founders. ${ifDisksAreLost}`;
}
