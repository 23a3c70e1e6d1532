import type { MessagePort } from 'node:worker_threads';
import { type DirectoryLock, StorageError, type StorageErrorCode } from '../../../../storage/index.ts';
import { errorFor } from '../../../gateway/index.ts';
import { type Clock, systemClock as clock, codeOf, messageOf, raceClock } from '../../../platform/index.ts';
import type { Application } from '../../../settings.ts';
import { GatewayRelay } from '../../../thread/index.ts';
import type { Host, HostListener } from '../../contract/index.ts';
import { modes } from '../../modes/index.ts';
import type { ApplicationCalls, NodeView, ThreadCalls, ThreadTask } from '../link/contract.ts';
import { packFigures } from '../link/packed-figures.ts';
import { portOf } from '../link/port.ts';
import { RemoteCalls } from '../link/remote-calls.ts';
import { LogMove } from './log-move.ts';
import { Reports } from './reports.ts';
import { SpareFiles } from './spare-files.ts';
import { prepareEnd } from './thread-end.ts';

/** How long `/metrics` waits for the application, in milliseconds. After that the page has only the metrics of the node. */
const metricsMs = 1_000;

/** Replies leave directly after the turn of the node that has made them, and do not wait for other events. */
const relayClock: Clock = { ...clock, soon: (run) => queueMicrotask(run) };

/** The worker thread, from its start to its end. It connects its node or connection with the application. */
export class ThreadProgram {
  readonly #task: ThreadTask;
  readonly #parent: MessagePort;
  readonly #relay: GatewayRelay;
  readonly #calls: RemoteCalls<ThreadCalls, ApplicationCalls>;
  readonly #reports: Reports;
  readonly #opening = new AbortController();
  readonly #logMove = new LogMove();
  /** Undefined until it is open. */
  #host: Host | undefined;

  constructor(task: ThreadTask, parent: MessagePort) {
    const { gatewayPort, ttlMs, blockMsMax } = task;
    this.#task = task;
    this.#parent = parent;
    this.#relay = new GatewayRelay({ port: portOf(gatewayPort), clock: relayClock, ttlMs, blockMsMax });
    const own: ThreadCalls = {
      open: () => this.#open(),
      abort: () => this.#abort(),
      view: (withFigures) => this.#view({ withFigures, isLast: false }),
      drain: () => this.#host?.drain(),
      retire: (stopMs) => this.#host?.retire(stopMs),
      reload: async () => await this.#host?.reload(),
      shutDown: (leftMs) => void this.#shutDown(leftMs),
    };
    this.#calls = new RemoteCalls({ port: parent, own, gateway: this.#relay });
    this.#reports = new Reports(this.#calls);
  }

  start(): void {
    // The application's own listeners for `exit` may still ask for the status or the metrics.
    prepareEnd(this.#task.stop, () => this.#view({ withFigures: true, isLast: true }));
    this.#reports.listen();
    this.#relay.application.onPulse = () => this.#report();
    this.#calls.tell('started');
  }

  async #open(): Promise<void> {
    const { mode, options, hasLogger, discover, blockMsMax } = this.#task;
    const own = {
      signal: this.#opening.signal,
      ...(hasLogger ? { logger: this.#reports.logger } : {}),
      ...(discover === undefined ? {} : { discover: discover === true ? () => this.#calls.ask('discover') : discover }),
    };
    const startedAt = clock.now();
    const files = new SpareFiles();
    const application: Application = {
      blockMsMax,
      loop: this.#relay.application,
      lockDirectory: (dataDir) => this.#lock(dataDir),
      takeFiles: () => files.take(),
      onLogMove: this.#logMove.onPhase,
    };
    const plan = modes[mode]({ ...options, ...own }, application);
    // In the other modes, a process may never run a node.
    if (mode === 'embedded') await files.prepare();
    const host = await plan.open(this.#listener()).finally(() => files.take()?.close());
    this.#host = host;
    this.#relay.serve(host);
    // A host reports only changes, and the role of an embedded node never changes.
    this.#calls.tell('roleChanged', host.role);
    if (plan.awaitsLogMove) await this.#logMove.whenOver(clock, startedAt + plan.settings.readyTimeout);
    this.#view({ withFigures: true, isLast: false });
    this.#report();
  }

  #abort(): void {
    this.#opening.abort();
    this.#logMove.interrupt(errorFor({ code: 'NOT_READY', text: 'the start of this node was aborted' }));
  }

  #listener(): HostListener {
    const calls = this.#calls;
    return {
      metrics: (format, type) => this.#metrics(format, type),
      caughtUp: () => calls.tell('caughtUp'),
      roleChanged: (role) => calls.tell('roleChanged', role),
      served: (server, failure) => calls.tell('served', server, failure),
      failed: (failure) => {
        this.#relay.endHeartbeats();
        this.#logMove.interrupt(errorFor(failure));
        calls.tell('failed', failure);
      },
    };
  }

  #report(): void {
    this.#reports.send(this.#host?.node);
  }

  #view({ withFigures, isLast }: { readonly withFigures: boolean; readonly isLast: boolean }): void {
    const { viewPort, viewCount } = this.#task;
    const node = this.#host?.node;
    const figures = withFigures ? node?.figures() : undefined;
    const view: NodeView = { isLast, status: node?.status(), figures: figures && packFigures(figures) };
    viewPort.postMessage(view);
    Atomics.add(viewCount, 0, 1);
    Atomics.notify(viewCount, 0);
  }

  async #lock(dataDir: string): Promise<DirectoryLock> {
    const lock = await this.#calls.ask('lock', dataDir).catch((error: Error) => {
      if (error.name !== 'StorageError') throw error;
      throw new StorageError(codeOf(error) as StorageErrorCode, messageOf(error), error.cause);
    });
    return { close: () => this.#calls.ask('unlock', lock) };
  }

  #metrics(...asked: Parameters<HostListener['metrics']>): Promise<string | undefined> {
    if (this.#relay.application.blockedMs > metricsMs) return Promise.resolve(undefined);
    return raceClock(clock, metricsMs, this.#calls.ask('metrics', ...asked)).catch(() => undefined);
  }

  /** With its ports closed, the thread ends by itself when the store has finished its last write. */
  async #shutDown(leftMs: number): Promise<void> {
    await this.#host?.shutDown(leftMs);
    this.#view({ withFigures: true, isLast: true });
    this.#report();
    this.#relay.flush();
    for (const port of [this.#task.gatewayPort, this.#task.viewPort, this.#parent]) port.close();
  }
}
