import type { DirectoryLock } from '../../../storage/index.ts';
import type { HostedNode } from '../../client/index.ts';
import type { Failure, NodeStatus } from '../../gateway/index.ts';
import { repeat, type Timer } from '../../platform/index.ts';
import { LockService } from '../../server/index.ts';
import type { NodeSettings } from '../../settings.ts';
import { LocalServer } from '../../transport/index.ts';
import type { HostListener } from '../contract/index.ts';
import { type HostRecord, NodeHost, readHostRecord, removeHostRecord, writeHostRecord } from '../embedded/index.ts';
import { optionHashes } from './differing-options.ts';
import { HostSocket, removeOldSockets, type Spellings } from './host-socket.ts';

/** Between two checks of a link in the path of the socket, in milliseconds. Nothing announces that it has moved. */
const linkCheckMs = 1_000;

/**
 * The time in which this process hosts the shared node, from the lock of the directory until its end. Processes on this
 * machine connect to the socket, and may do what the code in this process may do.
 */
export class HostTerm implements HostedNode {
  readonly service: LockService;
  /** Close the term instead of shutting this down. */
  readonly host: NodeHost;
  readonly #settings: NodeSettings;
  readonly #socket: HostSocket;
  /** The latest write of the record. After the directory is unlocked, there must be none. */
  #recordWritten: Promise<void> = Promise.resolve();
  #server: LocalServer | undefined;
  #linkWatch: Timer | undefined;
  /** The latest check of the link. Like a write of the record, it must end before the directory is unlocked. */
  #linkChecked: Promise<void> = Promise.resolve();
  #hasWarnedOfLink = false;
  #isOver = false;

  private constructor(settings: NodeSettings, host: NodeHost, socket: HostSocket) {
    const { clock } = host;
    this.#settings = settings;
    this.host = host;
    this.#socket = socket;
    this.service = new LockService({ clock, logger: settings.logger, node: () => host.serving });
  }

  /** Starts the node. `lock` is closed when it has ended or cannot be started. Rejects with the reason. */
  static async begin(
    settings: NodeSettings,
    spellings: Spellings,
    given: DirectoryLock,
    listener: Pick<HostListener, 'failed' | 'metrics'>,
  ): Promise<HostTerm> {
    const { dataDir } = settings;
    let socket: HostSocket | undefined;
    let lock = given;
    try {
      const last = await readHostRecord(dataDir);
      // First of all, because the other processes try to lock the directory until they see it.
      await writeHostRecord(dataDir, recordOf(settings, { isBlank: true }));
      lock = withoutRecord(dataDir, given, () => socket?.path);
      await removeOldSockets(dataDir, last?.socket);
      socket = await HostSocket.choose(spellings);
    } catch (error) {
      await lock.close();
      throw error;
    }
    let term: HostTerm | undefined;
    const closePorts = (): Promise<void> | undefined => (term === undefined ? undefined : term.#end());
    term = new HostTerm(settings, await NodeHost.start(settings, lock, { ...listener, closePorts }), socket);
    try {
      await term.#serve();
    } catch (error) {
      await term.close(0);
      throw error;
    }
    return term;
  }

  get outage(): Failure | undefined {
    return this.host.outage;
  }

  status(): NodeStatus {
    return this.host.status();
  }

  readonly figures: HostedNode['figures'] = () => this.host.figures();

  /** Calls `done` when the node can serve, or with the reason if it has ended before. */
  whenReady(done: (failure: Failure | undefined) => void): void {
    this.host.runtime.whenReady((outcome) => done(outcome.ok ? undefined : outcome.failure));
  }

  /** Sends the other processes away, transfers leadership, and unlocks the directory at the end. Never rejects. */
  close(leftMs: number): Promise<void> {
    this.service.close();
    return this.host.shutDown(leftMs);
  }

  async #serve(): Promise<void> {
    const { clock } = this.host;
    const { logger } = this.#settings;
    this.#server = new LocalServer({ path: this.#socket.path, clients: this.service, clock, logger });
    await this.#server.listen();
    await this.#socket.verifyPlace();
    this.#tell();
    await this.#recordWritten;
    if (this.#socket.isBelowLink && !this.#isOver) {
      this.#linkWatch = repeat(clock, linkCheckMs, () => {
        this.#linkChecked = this.#checkLink();
        return this.#linkChecked;
      });
    }
    this.host.runtime.whenReady(({ ok }) => {
      if (!ok || this.#isOver) return;
      this.service.announce();
      this.#tell();
    });
  }

  /** The path in the record must lead to the socket, because a process may have no other that is short enough. Never rejects. */
  async #checkLink(): Promise<void> {
    try {
      if (await this.#socket.replaceMovedLink()) this.#tell();
    } catch (err) {
      const text = 'a link in dataDir has moved, so other processes may not find this node: put the link back';
      if (!this.#hasWarnedOfLink) this.#settings.logger.warn({ err }, text);
      this.#hasWarnedOfLink = true;
    }
  }

  #tell(): void {
    const isBlank = this.status().clusterId === undefined;
    const options = optionHashes(this.#settings);
    const record = { ...recordOf(this.#settings, { isBlank, socket: this.#socket.path }), options };
    this.#recordWritten = this.#recordWritten.then(() => writeHostRecord(this.#settings.dataDir, record));
    this.#recordWritten.catch((err: unknown) =>
      this.#settings.logger.error({ err }, 'other processes cannot find this node'),
    );
  }

  /** Before the directory is unlocked, because its files belong to the next host afterwards. */
  async #end(): Promise<void> {
    this.#isOver = true;
    this.#linkWatch?.cancel();
    await this.#linkChecked;
    await this.#recordWritten.catch(() => undefined);
    await this.#server?.close();
    await this.#socket.remove().catch(() => undefined);
  }
}

/** Removes the record before the directory is unlocked, also if the node could not be started. */
function withoutRecord(dataDir: string, lock: DirectoryLock, socket: () => string | undefined): DirectoryLock {
  const removeOwn = async (): Promise<void> => {
    // If the directory was replaced, the record at its path is that of another host.
    const found = await readHostRecord(dataDir);
    const isOther = found !== undefined && (found.pid !== process.pid || (found.socket ?? socket()) !== socket());
    if (!isOther) await removeHostRecord(dataDir);
  };
  let closing: Promise<void> | undefined;
  return {
    close: () => {
      closing ??= removeOwn()
        .catch(() => undefined)
        .then(() => lock.close());
      return closing;
    },
  };
}

const recordOf = (
  { nodeId, members, join, sealed }: NodeSettings,
  { isBlank, socket }: { readonly isBlank: boolean; readonly socket?: string },
): Omit<HostRecord, 'directory'> => ({
  pid: process.pid,
  nodeId,
  socket,
  founding: isBlank ? { members, join, sealed } : undefined,
});
