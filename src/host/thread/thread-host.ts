import { MessageChannel, type Worker } from 'node:worker_threads';
import type { FleetRole, ServingNode } from '../../client/index.ts';
import { errorFor, type Failure } from '../../gateway/index.ts';
import { roleChannel } from '../../metrics/index.ts';
import {
  type Clock,
  canWatchMemory,
  keepProcessAlive,
  type Logger,
  MemoryWarnings,
  measureMemory,
  messageOf,
  type Random,
  raceClock,
  silentLogger,
  systemClock,
  systemRandom,
  whenAborted,
} from '../../platform/index.ts';
import type { ThreadSettings } from '../../settings.ts';
import { ThreadGateway } from '../../thread/index.ts';
import type { Host, HostListener, NodeReader } from '../contract/index.ts';
import type { Mode } from '../modes/index.ts';
import { DirectoryLocks } from './directory-locks.ts';
import { type ApplicationCalls, contractVersion, type ThreadCalls } from './link/contract.ts';
import { portOf } from './link/port.ts';
import { RemoteCalls } from './link/remote-calls.ts';
import { NodeViews } from './node-views.ts';
import { notStarted, startWorker } from './start-worker.ts';
import { ThreadStop } from './thread-stop.ts';

/** The settings that the application's side uses. */
interface ThreadHostSettings {
  readonly thread: ThreadSettings;
  readonly sessionTtl: number;
  readonly logger: Logger;
  readonly signal?: AbortSignal | undefined;
}

/** How much longer than the node the thread may take to end, before it is terminated. Milliseconds. */
const exitMs = 1_000;

/** How long `close` then waits for its end, so that the directory is free afterwards. Milliseconds. */
const terminationMs = 1_000;

const closed: Failure = { code: 'SHUTTING_DOWN', text: 'this node or client is closed' };

/** A host of any mode in a worker thread, as the application's thread sees it. */
export class ThreadHost implements Host {
  readonly gateway: ThreadGateway;
  readonly clock: Clock;
  readonly random: Random = systemRandom;
  readonly #listener: HostListener;
  readonly #views: NodeViews;
  readonly #worker: Worker;
  readonly #calls: RemoteCalls<ApplicationCalls, ThreadCalls>;
  readonly #logger: Logger;
  readonly #locks = new DirectoryLocks();
  readonly #release: () => void;
  /** Resolves when the thread has ended, and its directories are unlocked. */
  readonly #ended: Promise<void>;
  #role: FleetRole = 'client';
  #server: ServingNode | undefined;
  #failure: Failure | undefined;
  #hasStarted = false;
  #closing: Promise<void> | undefined;

  private constructor(mode: Mode, settings: ThreadHostSettings, listener: HostListener) {
    const { thread, sessionTtl: ttlMs, logger } = settings;
    const { discover } = thread;
    const [forGateway, forViews] = [new MessageChannel(), new MessageChannel()];
    const viewCount = new Int32Array(new SharedArrayBuffer(4));
    const stop = new ThreadStop();
    this.#worker = startWorker({
      ...thread,
      version: contractVersion,
      mode,
      ttlMs,
      hasLogger: logger !== silentLogger,
      discover: typeof discover === 'function' || discover,
      gatewayPort: forGateway.port2,
      viewPort: forViews.port2,
      viewCount,
      stop: stop.link,
    });
    stop.guard(this.#worker);
    const { blockMsMax } = thread;
    const gateway = new ThreadGateway({ port: portOf(forGateway.port1), clock: systemClock, ttlMs, blockMsMax });
    // Only `#release` keeps the process running, so that a thread on a hung disk does not after `close`.
    forGateway.port1.unref();
    this.#release = keepProcessAlive();
    this.#listener = listener;
    this.#logger = logger;
    this.gateway = gateway;
    this.clock = gateway.clock;
    const ask = (withFigures: boolean): void => this.#calls.tell('view', withFigures);
    this.#views = new NodeViews({ port: forViews.port1, count: viewCount, ask });
    this.#calls = new RemoteCalls({
      port: this.#worker,
      own: this.#applicationCalls(settings),
      gateway: { flush: () => gateway.flush(), catchUp: () => gateway.inbox.deliver() },
    });
    this.#worker.on('error', (error: Error) => this.#lose(error));
    this.#ended = new Promise<number>((resolve) => this.#worker.once('exit', resolve)).then(async (code) => {
      this.#lose(new Error(`it exited with the code ${code}`));
      for (const { port1 } of [forGateway, forViews]) port1.close();
      await this.#locks.unlockAll();
    });
  }

  /** Starts the thread, and resolves when it has opened its node or connection. After a failure it has ended again. */
  static async open(mode: Mode, settings: ThreadHostSettings, listener: HostListener): Promise<ThreadHost> {
    const host = new ThreadHost(mode, settings, listener);
    if (mode !== 'client') host.#locks.prepare();
    const { signal } = settings;
    const abort = (): void => host.#calls.tell('abort');
    const forget = signal?.aborted === true ? abort() : signal && whenAborted(signal, abort);
    try {
      await host.#calls.ask('open');
      return host;
    } catch (error) {
      await host.shutDown(0);
      throw error;
    } finally {
      forget?.();
    }
  }

  get role(): FleetRole {
    return this.#role;
  }

  get node(): NodeReader | undefined {
    return this.#role === 'client' ? undefined : this.#views;
  }

  get server(): ServingNode | undefined {
    return this.#server;
  }

  get outage(): Failure | undefined {
    return this.gateway.outage;
  }

  get stoppedBy(): Failure | undefined {
    return this.gateway.stoppedBy;
  }

  drain(): void {
    this.#calls.tell('drain');
  }

  retire(stopMs: number): void {
    this.#calls.tell('retire', stopMs);
  }

  reload(): Promise<void> {
    return this.#calls.ask('reload').catch(() => undefined);
  }

  shutDown(leftMs: number): Promise<void> {
    this.#closing ??= this.#shutDown(leftMs);
    return this.#closing;
  }

  async #shutDown(leftMs: number): Promise<void> {
    this.#calls.tell('shutDown', leftMs);
    if (!(await this.#endsWithin(leftMs + exitMs))) {
      this.#disconnect(undefined);
      void this.#worker.terminate();
      // A write that hangs delays the end of the thread, and so the release of the directory.
      if (!(await this.#endsWithin(terminationMs))) this.#worker.unref();
    }
    this.#release();
  }

  async #endsWithin(ms: number): Promise<boolean> {
    const ended = this.#ended.then(() => true);
    return (await raceClock(systemClock, ms, ended)) ?? false;
  }

  #applicationCalls({ logger, thread: { discover } }: ThreadHostSettings): ApplicationCalls {
    const listener = this.#listener;
    const warnings = new MemoryWarnings(systemClock, logger);
    return {
      started: () => {
        this.#hasStarted = true;
      },
      log: (logLevel, context, text) => logger[logLevel](context, text),
      warn: ({ message, name, code, detail }) => process.emitWarning(message, { type: name, code, detail }),
      publishRole: (message) => roleChannel.publish(message),
      report: (status, durations, garbageBytes) => {
        this.#views.report(status, durations);
        if (canWatchMemory) warnings.checkProcess(measureMemory(), garbageBytes);
      },
      lock: (dataDir) => this.#locks.lock(dataDir),
      unlock: (lock) => this.#locks.unlock(lock),
      discover: async () => (typeof discover === 'function' ? await discover() : []),
      metrics: listener.metrics,
      caughtUp: listener.caughtUp,
      failed: (failure) => this.#fail(failure),
      roleChanged: (role) => {
        this.#role = role;
        listener.roleChanged(role);
      },
      served: (server, failure) => {
        this.#server = server;
        listener.served(server, failure);
      },
    };
  }

  /** The thread has thrown, run out of memory or exited. After `shutDown` that is its normal end. */
  #lose(cause: Error): void {
    if (this.#closing !== undefined || this.#failure !== undefined) return this.#disconnect(undefined);
    const text = this.#hasStarted
      ? `the thread of this node or client has ended (${messageOf(cause)}): close it, and open a new one`
      : notStarted(cause).message;
    const failure: Failure = { code: 'BACKEND', text, cause };
    this.#logger.error({ code: failure.code, err: cause }, text);
    this.#views.close(failure);
    this.#fail(failure);
    this.#disconnect(failure);
  }

  #fail(failure: Failure): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure;
    this.#listener.failed(failure);
  }

  #disconnect(failure: Failure | undefined): void {
    const reason = failure ?? this.#failure ?? closed;
    this.#server = undefined;
    this.#views.close(this.#failure);
    this.gateway.close(reason);
    this.#calls.close(errorFor(reason));
    this.#listener.caughtUp();
  }
}
