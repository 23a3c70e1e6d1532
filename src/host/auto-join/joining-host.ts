import { ConnectionError, type LockError, NotReadyError } from '../../errors.ts';
import { errorFor, type Failure } from '../../gateway/index.ts';
import { asError, failureOf } from '../../node/index.ts';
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
import {
  healthOf,
  lockFor,
  memberDataIn,
  NodeHost,
  realPathOf,
  resetDataDir,
  saysDataIsLost,
} from '../embedded/index.ts';
import { SwitchingHost } from '../remote/index.ts';
import { ClusterSearch } from './cluster-search.ts';
import { discovererOf } from './discovery.ts';
import { foundingIsForbidden, JoiningProcess, type JoiningProcessDeps } from './joining-process.ts';
import type { JoiningSettings } from './joining-settings.ts';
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
    const dataDir = realPathOf(own.dataDir);
    this.#joining = new JoiningProcess({
      nodeId,
      isFounder: Object.hasOwn(founders, nodeId),
      mayFound: !settings.isFounded,
      clock,
      random,
      logger,
      connection: this.connection,
      search,
      readData: (done) => void dataDir.then(memberDataIn).then(done, () => done('unreadable')),
      start: starterOf(settings, dataDir),
      setAside: (done) => void setAside(own, dataDir).then(done),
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

async function setAside({ logger }: JoiningSettings['own'], dataDir: Promise<string>): Promise<void> {
  try {
    await resetDataDir(await dataDir);
  } catch (err) {
    logger.error({ err }, 'the data of the former member could not be moved aside');
  }
}

const foundAfterLoss: Failure = {
  code: 'QUARANTINED',
  text: 'other data have appeared in place of those that this process has lost. They are moved aside once the cluster serves it. If they are its own latest data, restart the process',
};

/** After a node has lost its data, the next one must be blank. On an earlier copy, it would have forgotten votes and entries. */
function starterOf(settings: JoiningSettings, dataDir: Promise<string>): JoiningProcessDeps['start'] {
  let mustBeBlank = false;
  let failedNode: NodeHost | undefined;
  let checkAtFailure: Promise<void> | undefined;
  // A restore can fail a write before the regular check has found it, and can go on until the next start.
  const checkFiles = async (): Promise<void> => {
    const loss = await failedNode?.findLoss();
    mustBeBlank ||= loss !== undefined && saysDataIsLost(loss.message);
  };
  return (how, failed, done) => {
    const founds = how.kind === 'found';
    const members = founds ? settings.founders : { ...settings.founders, ...how.members };
    // The node runs before its port is bound, and can fail then. The process can stop it only once it has got it.
    let handedOver: NodeHost | undefined;
    const failedLater = (failure: Failure): void => {
      mustBeBlank ||= saysDataIsLost(failure.text);
      if (handedOver === undefined) return;
      failedNode = handedOver;
      checkAtFailure = checkFiles();
      failed(failure);
    };
    const start = async (): Promise<NodeHost | undefined> => {
      // The health port belongs to the process, and outlives its nodes.
      const forNode = { ...settings.node({ founds, members }), dataDir: await dataDir, healthListen: undefined };
      const lock = await lockFor(forNode);
      await Promise.all([checkAtFailure, checkFiles()]);
      if (mustBeBlank && (await memberDataIn(forNode.dataDir).catch(() => 'unreadable')) !== 'none') {
        await lock.close();
        return undefined;
      }
      return await NodeHost.start(forNode, lock, { failed: failedLater, metrics: () => undefined });
    };
    start().then(
      (node) => {
        if (node === undefined) return done({ ok: false, failure: foundAfterLoss });
        failedNode = undefined;
        // Only a member notices that its data are replaced.
        whenMember(node, () => {
          mustBeBlank = false;
        });
        done({ ok: true, node });
        handedOver = node;
        if (node.stoppedBy !== undefined) failedLater(node.stoppedBy);
      },
      (error: unknown) => done({ ok: false, failure: failureOf(asError(error)) }),
    );
  };
}

/** Calls `done` once the node belongs to a cluster, unless the node has stopped by then. */
function whenMember(node: NodeHost, done: () => void): void {
  const check = (): void => {
    if (node.stoppedBy !== undefined || node.runtime.status().clusterId === undefined) return;
    endWatch();
    done();
  };
  const endWatch = node.serving.watchStatus(check);
  check();
}

const ifDisksAreLost =
  'If they run, and voters have lost their data, see "The majority is lost" in docs/recovery/fleet.md';

/** Says what was found, and what to do next. */
function whyNot(
  { own, founders, isFounded }: JoiningSettings,
  { lastSearch, outage: ownOutage }: JoiningProcess,
  outage: Failure | undefined,
): string {
  const names = Object.keys(founders).join(', ');
  if (lastSearch?.foreign !== undefined) return `${lastSearch.foreign.text}: give all processes the same founders`;
  if (ownOutage !== undefined) return ownOutage.text;
  if (lastSearch?.cluster !== undefined) return outage?.text ?? 'the cluster was found, but does not serve yet';
  const found = `no cluster was found at the founders (${names}) and ${lastSearch?.discovered ?? 0} discovered addresses`;
  if (isFounded) return `${found}, and ${foundingIsForbidden}`;
  if (Object.hasOwn(founders, own.nodeId)) {
    return `${found}. A new one is founded when all founders run with empty data directories and reach each other: start them. ${ifDisksAreLost}`;
  }
  return `${found}. Only these founders can found one, and ${own.nodeId} is none: start processes with their node ids, or correct founders. ${ifDisksAreLost}`;
}
