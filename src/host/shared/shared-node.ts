import { readFileSync } from 'node:fs';
import {
  type DirectoryLock,
  type FileAccess,
  HeldFiles,
  lockDataDir,
  networkFileSystem,
  realPathOf,
  StorageError,
} from '../../../storage/index.ts';
import { DataDirInUseError, LockError, wrongType } from '../../errors.ts';
import { errorFor, type Failure, type FailureCode, failureCodes } from '../../gateway/index.ts';
import {
  codeOf,
  keepProcessAlive,
  limitOpening,
  messageOf,
  optionAdvice,
  raceClock,
  repeat,
  report,
  systemClock,
  systemRandom,
  waitAtMost,
} from '../../platform/index.ts';
import type { NodeSettings } from '../../settings.ts';
import type { HostListener } from '../contract/index.ts';
import { type HostRecord, readHostRecord, readHostRecordSync } from '../embedded/index.ts';
import { SwitchingHost } from '../remote/index.ts';
import { contradictionWith } from './contradiction.ts';
import { differenceWarning } from './differing-options.ts';
import { pathsTo, type Spellings } from './host-socket.ts';
import { HostTerm } from './host-term.ts';

/** Between two attempts to host the node or to find its host, in milliseconds: a random time. */
const pauseMs = { min: 20, max: 100 };

/** The same after the node could not be started here, for example because its port is in use. */
const retryMs = 1_000;

/**
 * How long a process relies on the record of a host that is alive, in milliseconds. An attempt to lock the directory costs
 * more than reading the record, and many processes may wait. But the record may be wrong, for example in a container.
 */
const trustMs = 1_000;

/** How long `shutDown` waits for a node that is being started, even if no time is left. Milliseconds. */
const startMs = 500;

/** Failures that no later attempt to host the node can avoid, in this process or in another one. */
const finalCodes: ReadonlySet<FailureCode> = new Set(['INVALID_ARGUMENT', 'QUARANTINED', 'REMOVED', 'CORRUPT_STORAGE']);

/** How long the directory may be in use without a word from its host. Then its node is not shared. */
const silentMs = 2_000;

/**
 * One node for all processes that open the same data directory. The process that gets the lock of the directory hosts the
 * node, and the others are its clients. If the host ends, each of them tries to get the lock.
 */
export class SharedNode extends SwitchingHost {
  readonly #settings: NodeSettings;
  readonly #listener: HostListener;
  readonly #release = keepProcessAlive();
  readonly #spellings: Spellings;
  /** The files of the first node that this process has found or started. It never uses a node with other files. */
  readonly #files: HeldFiles;
  #term: HostTerm | undefined;
  /** The host that this process uses. */
  #followed: HostRecord | undefined;
  #search: Promise<void> | undefined;
  /** Ends the pause between two attempts. */
  #wake: (() => void) | undefined;
  /** Ends the call of `open`. Undefined after that. */
  #refuse: ((error: unknown) => void) | undefined;
  /** With `waitForLeader: false`: ends the call of `open` with success. */
  #hostIsKnown: () => void = () => undefined;
  #silentSince: number | undefined;
  #triedAt = Number.NEGATIVE_INFINITY;
  /** Closed, or failed for good. This process never hosts the node again. */
  #isOver = false;
  #isDrained = false;

  private constructor(settings: NodeSettings, spellings: Spellings, listener: HostListener) {
    const { nodeId: label, sessionTtl, logger } = settings;
    const dialling = { clock: systemClock, random: systemRandom, logger, label, insecure: true };
    super({ ...dialling, pingIntervalMs: Math.min(1_000, sessionTtl / 10), lost: () => this.#findHost() }, listener);
    this.#settings = settings;
    this.#listener = listener;
    this.#spellings = spellings;
    this.#files = new HeldFiles(settings.dataDir, () => this.#access);
  }

  /**
   * Resolves when a node serves this process, or with `waitForLeader: false`, when a node runs that this process may use.
   * After a failure everything is closed again.
   */
  static async open(settings: NodeSettings, listener: HostListener): Promise<SharedNode> {
    const spellings = { given: settings.dataDir, real: await realPathOf(settings.dataDir) };
    const shared = new SharedNode({ ...settings, dataDir: spellings.real }, spellings, listener);
    await shared.#open();
    return shared;
  }

  async #open(): Promise<void> {
    try {
      await this.#refuseNetwork();
      await new Promise<void>((resolve, reject) => {
        const { readyTimeout, signal, logger, nodeId: label } = this.#settings;
        const reason = (ms: number): Error => this.#notReady(ms);
        const timer = limitOpening({ clock: this.clock, logger, readyTimeout, signal, label, reason }, reject);
        this.#refuse = (error) => {
          timer.cancel();
          reject(error);
        };
        const opened = (): void => {
          timer.cancel();
          this.#refuse = undefined;
          resolve();
        };
        if (!this.#settings.waitForLeader) this.#hostIsKnown = opened;
        this.gateway.start(() => void this.#holdServedFiles().then(opened));
        this.#findHost();
      });
    } catch (error) {
      await this.shutDown(0);
      throw error;
    }
  }

  /**
   * A node serves this process for the first time. Its files are held already, unless it was blank until now. If `open`
   * has resolved, calls may be waiting, and the files must be open before the first answer arrives. Never rejects.
   */
  async #holdServedFiles(): Promise<void> {
    await this.#files.hold(this.#refuse === undefined ? 'blocking' : 'pool').catch((error) => this.#lostFiles(error));
  }

  /** Reads the files of the node again, if this process hosts it. A later host reads them at its start. */
  override async reload(): Promise<void> {
    await this.#term?.host.reload();
  }

  /** Lets `/readyz` fail whenever this process hosts the node. */
  override drain(): void {
    this.#isDrained = true;
    this.#term?.host.drain();
  }

  /** Ends the node if this process hosts it, so that another process can take over. Never rejects. */
  override async shutDown(leftMs: number): Promise<void> {
    this.#isOver = true;
    this.#wake?.();
    const until = this.clock.now() + leftMs;
    // A node that is being started must not be left behind. If it takes longer, it ends as soon as it has started.
    await raceClock(this.clock, Math.max(leftMs, startMs), Promise.all([this.#search, this.#files.close()]));
    await this.#term?.close(Math.max(0, until - this.clock.now()));
    this.gateway.close();
    this.#release();
  }

  async #refuseNetwork(): Promise<void> {
    const { dataDir, allowNetworkFileSystem, logger } = this.#settings;
    const network = allowNetworkFileSystem ? undefined : await networkFileSystem(dataDir);
    if (network === undefined) return;
    const why = `${dataDir} is on ${network}, whose locks may let in two processes at once`;
    const text = `${why}: use a local disk, or set allowNetworkFileSystem if they are reliable`;
    if (network === 'NFS' || network === 'SMB') throw wrongType(`dataDir: ${text}`);
    // The locks of the others can be reliable, depending on how they are mounted and used.
    logger.warn({ dataDir }, text);
  }

  /** Looks for a host, or becomes it, until a node serves this process. */
  #findHost(): void {
    if (this.#isOver || this.#term !== undefined || this.#search !== undefined) return;
    this.#triedAt = this.clock.now();
    this.#search = this.#untilServed().finally(() => {
      this.#search = undefined;
    });
  }

  async #untilServed(): Promise<void> {
    while (!this.#isOver && this.#term === undefined && !this.gateway.isConnected) {
      const waitMs = await this.#attempt().catch((error: unknown) => this.#failed(error));
      if (this.#term === undefined && !this.#isOver) await this.#pause(waitMs);
    }
  }

  #pause(ms: number): Promise<void> {
    return waitAtMost(this.clock, ms, (resolve) => {
      this.#wake = resolve;
    });
  }

  /** Returns how long to wait before the next attempt. */
  async #attempt(): Promise<number> {
    const sinceMs = this.clock.now() - this.#triedAt;
    const host = sinceMs < trustMs ? await this.#readRecord() : undefined;
    // After a restart of a container, this process often has the id of the former host.
    if (host !== undefined && host.pid !== process.pid && isRunning(host.pid)) {
      if (await this.#mayGoOn()) this.#follow(host);
      // A killed host loses its connections a moment before it is gone.
      return sinceMs < pauseMs.max ? pause() / 4 : pause();
    }
    // Before the lock, which would create a deleted directory again.
    if (!(await this.#searchGoesOn())) return 0;
    this.#triedAt = this.clock.now();
    const lock = await this.#lock().catch((error: unknown) => {
      if (error instanceof StorageError && error.code === 'DATA_DIR_IN_USE') return error;
      throw error;
    });
    if (lock instanceof StorageError) {
      const found = await this.#readRecord();
      if (found === undefined) this.#refuseUnshared(lock);
      else if (await this.#mayGoOn()) this.#follow(found);
      return pause();
    }
    // A thread may have waited long for the lock.
    if (await this.#mayGoOn()) await this.#host(lock);
    else await lock.close();
    return 0;
  }

  /**
   * Whether this process may use the node of the files that are in the directory now. The first time, it holds them. That
   * comes before it connects: afterwards, the host may have died and the directory may have been replaced.
   */
  async #mayUseFiles(): Promise<boolean> {
    await this.#files.holdIfMember();
    const loss = await this.#files.findLoss();
    if (loss !== undefined) this.#lostFiles(loss);
    return !this.#isOver;
  }

  /** The same during the search for a host, which ends once one serves this process. */
  async #mayGoOn(): Promise<boolean> {
    await this.#files.holdIfMember();
    return await this.#searchGoesOn();
  }

  /**
   * Fails if the files are lost, unless a host has begun to serve during this attempt. That host reports the loss itself.
   * If this process failed first, the host could still grant its locks to others.
   */
  async #searchGoesOn(): Promise<boolean> {
    const loss = await this.#files.findLoss();
    if (this.gateway.isConnected) return false;
    if (loss !== undefined) this.#lostFiles(loss);
    return !this.#isOver;
  }

  /** A node without the former data would grant the locks that other processes still hold. */
  #lostFiles(error: unknown): void {
    if (this.#isOver) return;
    const failure = failureFor(error);
    this.#settings.logger.error({ code: failure.code }, failure.text);
    this.#ended(failure);
  }

  /**
   * Makes one attempt. A thread asks its application, which may be blocked. If another process takes over meanwhile, the
   * heartbeats of this one must reach it.
   */
  async #lock(): Promise<DirectoryLock> {
    const { dataDir, application } = this.#settings;
    let isWaiting = true;
    const followOther = async (): Promise<void> => {
      const host = await this.#readRecord();
      if (host === undefined || this.#refuse !== undefined) return;
      if ((await this.#mayGoOn()) && isWaiting) this.#follow(host);
    };
    // The next attempt meets the same error, and reports it.
    const looking = application && repeat(this.clock, pauseMs.max, () => followOther().catch(() => undefined));
    try {
      return await lockDataDir(dataDir, { waitMs: 0, attempt: application?.lockDirectory });
    } finally {
      isWaiting = false;
      looking?.cancel();
    }
  }

  /**
   * The heartbeats of a thread must find the next host even while the application occupies the thread pool. During `open`
   * there are none, and the loop must stay free for `readyTimeout` and `signal` in case the file system hangs.
   */
  get #access(): FileAccess {
    return this.#settings.application !== undefined && this.#refuse === undefined ? 'blocking' : 'pool';
  }

  async #readRecord(): Promise<HostRecord | undefined> {
    const { dataDir } = this.#settings;
    return this.#access === 'blocking' ? readHostRecordSync(dataDir) : await readHostRecord(dataDir);
  }

  async #host(lock: DirectoryLock): Promise<void> {
    let hasServed = false;
    // An earlier failure ends only this attempt, and comes through `whenReady`.
    const failed = (failure: Failure): void => {
      if (hasServed) this.#ended(failure);
    };
    const term = await HostTerm.begin(this.#settings, this.#spellings, lock, {
      failed,
      metrics: this.#listener.metrics,
    });
    // The store watches only the files that it has opened, and those may have replaced the held ones during the start.
    if (!(await this.#mayUseFiles())) return term.close(0);
    this.#term = term;
    if (this.#isDrained) term.host.drain();
    this.connection.host(term);
    term.whenReady((failure) => {
      if (failure !== undefined) return void this.#abandon(term, failure);
      hasServed = true;
      // Until now, the node may have refused its own process, which tries less and less often.
      this.connection.host(term);
    });
    this.#hostIsKnown();
  }

  /** The node has failed before it could serve. It must have ended before the next attempt, here or elsewhere. */
  async #abandon(term: HostTerm, failure: Failure): Promise<void> {
    if (this.#isOver) return;
    const waitMs = this.#failed(errorFor(failure));
    this.#followed = undefined;
    this.connection.connect({ endpoints: [], isFixed: true });
    await term.close(0);
    this.#term = undefined;
    this.clock.after(waitMs, () => this.#findHost());
  }

  /** Uses the node of the process that has the directory. */
  #follow(record: HostRecord): void {
    this.#silentSince = undefined;
    // A process with wrong options may fail to start the node. Only one that opens it is refused for that.
    const isHost = record.socket !== undefined || this.#refuse !== undefined;
    const contradiction = isHost ? contradictionWith(record, this.#settings) : undefined;
    if (contradiction !== undefined) throw wrongType(contradiction);
    const isKnown = record.socket === this.#followed?.socket;
    this.#followed = record;
    if (record.socket === undefined || isKnown) return;
    const warning = differenceWarning(record, this.#settings);
    const { logger, dataDir } = this.#settings;
    if (warning !== undefined) report(logger, { logLevel: 'warn', text: warning, about: { dataDir } });
    const endpoints = pathsTo(record.socket, this.#spellings).map((path) => `unix:${path}`);
    this.connection.connect({ endpoints, isFixed: true });
    this.#hostIsKnown();
  }

  /**
   * Fails `open` if an unshared node keeps the data directory. Once this process has opened, it waits instead, because
   * the unshared node may still exit.
   */
  #refuseUnshared({ message, cause }: StorageError): void {
    if (this.#refuse === undefined) return;
    this.#silentSince ??= this.clock.now();
    if (this.clock.now() - this.#silentSince < Math.max(silentMs, this.#settings.dataDirTimeout)) return;
    throw new DataDirInUseError(`${message}. ${optionAdvice.share}`, { cause });
  }

  /** The node has stopped by itself, or its files are lost. Another process may start it again, but not this one. */
  #ended(failure: Failure): void {
    void this.#term?.close(0);
    this.#fail(failure);
  }

  /** This process can serve no locks any more, and leaves the node to others. */
  #fail(failure: Failure): void {
    this.#isOver = true;
    void this.#files.close();
    this.#refuse?.(errorFor(failure));
    this.#listener.failed(failure);
  }

  /** Returns how long to wait before the next attempt. */
  #failed(error: unknown): number {
    if (this.#isOver) return 0;
    const failure = failureFor(error);
    const isTyped = error instanceof LockError || failure.code === 'INVALID_ARGUMENT';
    if (this.#refuse !== undefined) this.#refuse(isTyped ? error : errorFor(failure, { cause: error }));
    else if (finalCodes.has(failure.code)) this.#fail(failure);
    else this.#settings.logger.warn({ err: error }, 'this process could not take over the node, and will try again');
    return retryMs;
  }

  #notReady(ms: number): Error {
    if (this.#term !== undefined) return this.#term.host.notReady(ms);
    const { failure } = this.gateway;
    const text = this.#followed === undefined ? 'its node has not started' : silence(this.#followed, failure);
    return errorFor({ ...failure, text: `not connected after ${ms} ms: ${text}` });
  }
}

const pause = (): number => pauseMs.min + Math.random() * (pauseMs.max - pauseMs.min);

function silence({ pid, socket }: HostRecord, { text }: Failure): string {
  const found =
    socket === undefined
      ? 'is still starting the shared node'
      : `hosts the shared node, and does not serve this process: ${text}`;
  return `process ${pid} ${found}. If it is paused or hangs, resume it or end it: then another process takes over`;
}

function failureFor(error: unknown): Failure {
  const given = codeOf(error);
  return { code: failureCodes.find((code) => code === given) ?? 'BACKEND', text: messageOf(error) };
}

/**
 * Whether there is a process with this id. One that has ended counts as gone before its parent has asked for its result.
 * The answer is only a hint: ids are reused, and other containers have their own.
 */
function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // A process of another user cannot be asked, but exists.
    return codeOf(error) === 'EPERM';
  }
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return !/^[ZX]/.test(line.slice(line.lastIndexOf(')') + 2));
  } catch {
    return true;
  }
}
