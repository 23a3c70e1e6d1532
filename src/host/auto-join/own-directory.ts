import { knownLevels } from '../../commands/index.ts';
import type { Failure } from '../../gateway/index.ts';
import { asError, failureOf } from '../../node/index.ts';
import { codeOf } from '../../platform/index.ts';
import {
  type DirectoryLock,
  discardMemberData,
  hasDataFiles,
  isRefusedCopy,
  lockFor,
  memberDataIn,
  NodeHost,
  type OwnFiles,
  realPathOf,
  resetDataDir,
  WholeDataCheck,
} from '../embedded/index.ts';
import type { JoiningProcessDeps } from './joining-process.ts';
import type { JoiningSettings } from './joining-settings.ts';
import type { StartNode } from './local-node.ts';
import { directoryChanged, type FoundData, type OwnData } from './own-data.ts';

/**
 * The data directory of a process in a fleet, and the nodes that start in it.
 *
 * Once a node has been a member, each later one starts either on the same files or blank. On an earlier copy, it would have
 * forgotten votes and entries. The process chooses between the two by `read`, and `start` fails if that is out of date.
 *
 * Data that appear while the process has none may be a copy in progress. Nothing is written there until they are whole.
 */
export class OwnDirectory {
  readonly #settings: JoiningSettings;
  readonly #path: Promise<string>;
  /** Those of the last node that was a member. */
  #files: OwnFiles | undefined;
  #wasBlank = true;
  /** The files that the last read has not found. */
  #missed: OwnFiles | undefined;
  /** From a read that finds no data until they are whole, or a node starts. `hadFiles`: parts of data were there even then. */
  #waiting: { readonly hadFiles: boolean; readonly check: WholeDataCheck } | undefined;
  /** The codes of the errors with which a check of late data has failed. Each causes one warning. */
  readonly #warned = new Set<string | undefined>();
  #isLeaving = false;
  /** That of a node which has stopped during the leave. */
  #keptLock: DirectoryLock | undefined;

  constructor(settings: JoiningSettings) {
    this.#settings = settings;
    this.#path = realPathOf(settings.own.dataDir);
  }

  readonly read: JoiningProcessDeps['readData'] = (done) => {
    void this.#read().then(({ data, lacksOwnFiles }) => {
      this.#wasBlank = data === 'none';
      this.#missed = lacksOwnFiles ? this.#files : undefined;
      done(data, lacksOwnFiles);
    });
  };

  /** If the disk does not tell, there may be some. */
  readonly hasDataFiles: JoiningProcessDeps['hasDataFiles'] = (done) => {
    void this.#path.then(hasDataFiles).then(done, () => done(true));
  };

  readonly start: JoiningProcessDeps['start'] = (how, failed, done) => {
    // The node runs before its port is bound, and can fail then. The process can stop it only once it has got it.
    let isHandedOver = false;
    this.#start(how, (failure) => isHandedOver && failed(failure)).then(
      (node) => {
        if (node === undefined) return done({ ok: false, failure: directoryChanged });
        done({ ok: true, node });
        isHandedOver = true;
        if (node.stoppedBy !== undefined) failed(node.stoppedBy);
      },
      (error: unknown) => done({ ok: false, failure: failureOf(asError(error)) }),
    );
  };

  readonly setAside: JoiningProcessDeps['setAside'] = (done) => {
    const { logger } = this.#settings.own;
    void this.#setAside()
      .catch((err: unknown) => logger.error({ err }, 'the data of the former member could not be moved aside'))
      .then(done);
  };

  readonly beginLeave: JoiningProcessDeps['beginLeave'] = () => {
    this.#isLeaving = true;
  };

  /** After a failure, the next process learns from the cluster that the data are obsolete, and moves them aside. */
  readonly endLeave: JoiningProcessDeps['endLeave'] = (areDataObsolete, done) => {
    const { logger } = this.#settings.own;
    void this.#endLeave(areDataObsolete)
      .catch((err: unknown) => logger.warn({ err }, 'the data of the member that has left could not be deleted'))
      .then(done);
  };

  async #endLeave(areDataObsolete: boolean): Promise<void> {
    const [lock, files] = [this.#keptLock, this.#files];
    this.#isLeaving = false;
    this.#keptLock = undefined;
    if (lock === undefined) return;
    try {
      if (areDataObsolete && files !== undefined && (await files.findLoss()) === undefined)
        await discardMemberData(await this.#path);
    } finally {
      await lock.close();
    }
  }

  /** A process that waits for the directory would otherwise open the data before they are deleted. */
  async #unlock(lock: DirectoryLock): Promise<void> {
    if (this.#isLeaving) this.#keptLock = lock;
    else await lock.close();
  }

  async #setAside(): Promise<void> {
    const haveReturned = this.#missed !== undefined && this.#missed === this.#files && !(await this.#lacksOwnFiles());
    if (!haveReturned) await resetDataDir(await this.#path);
  }

  /** Reads again if the files have left or returned meanwhile. */
  async #read(): Promise<{ readonly data: FoundData; readonly lacksOwnFiles: boolean }> {
    const lacksOwnFiles = await this.#lacksOwnFiles();
    if (await this.#path.then(isRefusedCopy).catch(() => false)) return { data: 'copy', lacksOwnFiles };
    const data = this.#files === undefined ? await this.#dataOfNewProcess() : await this.#data();
    return lacksOwnFiles === (await this.#lacksOwnFiles()) ? { data, lacksOwnFiles } : await this.#read();
  }

  async #dataOfNewProcess(): Promise<FoundData> {
    const { nodeId, logger } = this.#settings.own;
    if (this.#waiting === undefined) {
      const hadFiles = await this.#path.then(hasDataFiles).catch(() => false);
      const data = await this.#data();
      const options = { dataDir: await this.#path, nodeId, levelMax: knownLevels.max };
      if (data === 'none') this.#waiting = { hadFiles, check: new WholeDataCheck(options) };
      return data;
    }
    const { check } = this.#waiting;
    if (!(await this.#haveFilesAppeared())) return 'none';
    const isWhole = await check.passes().catch((err: unknown) => {
      const level = this.#warned.has(codeOf(err)) ? 'debug' : 'warn';
      this.#warned.add(codeOf(err));
      logger[level]({ err }, 'the data that have appeared could not be checked, so this process waits and tries again');
      return false;
    });
    if (!isWhole) return 'incomplete';
    this.#waiting = undefined;
    return await this.#data();
  }

  async #haveFilesAppeared(): Promise<boolean> {
    if (this.#waiting === undefined) return false;
    const { hadFiles } = this.#waiting;
    if ((await this.#data()) !== 'none') return true;
    return !hadFiles && (await this.#path.then(hasDataFiles).catch(() => false));
  }

  async #data(): Promise<OwnData> {
    return await memberDataIn(await this.#path).catch(() => 'unreadable' as const);
  }

  /** If the disk does not tell, the next start says why. */
  async #lacksOwnFiles(): Promise<boolean> {
    return (await this.#files?.findLoss().catch(() => undefined)) !== undefined;
  }

  /** Undefined if the directory has changed since it was read. */
  async #start(how: StartNode, failed: (failure: Failure) => void): Promise<NodeHost | undefined> {
    const mustBeBlank = this.#wasBlank;
    const previous = mustBeBlank ? undefined : this.#files;
    // Locking would make a new directory in place of one that is away.
    if (previous !== undefined && (await this.#lacksOwnFiles())) return undefined;
    if (await this.#haveFilesAppeared()) return undefined;
    const founds = how.kind === 'found';
    const members = founds ? this.#settings.founders : { ...this.#settings.founders, ...how.members };
    // The health port belongs to the process, and outlives its nodes.
    const settings = {
      ...this.#settings.node({ founds, members }),
      dataDir: await this.#path,
      healthListen: undefined,
    };
    const lock = await lockFor(settings);
    // The former process may have left the cluster, and deleted its data, while this one waited for the lock.
    if (mustBeBlank !== ((await this.#data()) === 'none')) {
      await lock.close();
      return undefined;
    }
    this.#waiting = undefined;
    const opened = (files: OwnFiles): void => {
      if (files.isMember) this.#files = files;
    };
    const owner = { failed, metrics: () => undefined, reopening: { previous, opened } };
    return await NodeHost.start(settings, { close: () => this.#unlock(lock) }, owner);
  }
}
