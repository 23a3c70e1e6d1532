import { type Histogram, type RoleMessage, roleChannel } from '../../../metrics/index.ts';
import { canWatchMemory, type Logger, measureMemory } from '../../../platform/index.ts';
import type { NodeReader } from '../../contract/index.ts';
import type { ApplicationCalls, ThreadCalls } from '../link/contract.ts';
import { type HistogramName, histogramNames, histogramsIn } from '../link/packed-figures.ts';
import type { RemoteCalls } from '../link/remote-calls.ts';

/** The most lines and messages, and the most durations, that wait for a blocked application. Further ones are dropped. */
const waitingMax = 10_000;

/** This many more warnings and errors can wait, so that debug lines do not keep out the one that explains a failure. */
const reserve = 1_000;

/** Passes on what people and exporters observe: log lines, process warnings, roles, and the durations of histograms. */
export class Reports {
  readonly logger: Logger;
  readonly #calls: Pick<RemoteCalls<ThreadCalls, ApplicationCalls>, 'tell' | 'tellPlain'>;
  readonly #watched = new WeakSet<Histogram>();
  /** The nodes that have all their histograms. */
  readonly #watchedNodes = new WeakSet<NodeReader>();
  #durations: (readonly [HistogramName, number])[] = [];
  /** Lines and messages since the event loop of the application has last turned. */
  #waiting = 0;
  #dropped = 0;

  constructor(calls: Pick<RemoteCalls<ThreadCalls, ApplicationCalls>, 'tell' | 'tellPlain'>) {
    this.#calls = calls;
    const log =
      (logLevel: keyof Logger, limit: number) =>
      (context: object, text: string): void => {
        if (this.#hasRoom(limit)) calls.tell('log', logLevel, context, text);
      };
    this.logger = {
      debug: log('debug', waitingMax),
      info: log('info', waitingMax),
      warn: log('warn', waitingMax + reserve),
      error: log('error', waitingMax + reserve),
    };
  }

  /** Passes on the warnings and roles of this thread from now on. */
  listen(): void {
    const calls = this.#calls;
    // The listener of Node.js would print each warning a second time.
    process.removeAllListeners('warning');
    process.on('warning', (warning) => {
      if (this.#hasRoom(waitingMax + reserve)) calls.tell('warn', warning);
    });
    roleChannel.subscribe((role) => {
      if (this.#hasRoom(waitingMax)) calls.tell('publishRole', role as RoleMessage);
    });
  }

  /** Call it when the event loop of the application has turned, and at the end. */
  send(node: NodeReader | undefined): void {
    const dropped = this.#dropped;
    this.#waiting = 0;
    this.#dropped = 0;
    if (dropped > 0) this.logger.warn({ dropped }, 'lines of this log were dropped while the application was blocked');
    if (node === undefined) return;
    const { usedBytes = 0, liveBytes = 0 } = (canWatchMemory ? measureMemory().container : undefined) ?? {};
    this.#calls.tellPlain('report', node.status(), this.#durations, usedBytes - liveBytes);
    this.#durations = [];
    if (!this.#watchedNodes.has(node)) this.#watch(node);
  }

  #hasRoom(limit: number): boolean {
    const hasRoom = this.#waiting < limit;
    if (hasRoom) this.#waiting += 1;
    else this.#dropped += 1;
    return hasRoom;
  }

  /** A node has some histograms only as a member, and a process of a fleet can start one node after another. */
  #watch(node: NodeReader): void {
    const figures = node.figures();
    if (figures === undefined) return;
    if (figures.member !== undefined) this.#watchedNodes.add(node);
    const histograms = histogramsIn(figures);
    for (const name of histogramNames) {
      const histogram = histograms[name];
      if (histogram === undefined || this.#watched.has(histogram)) continue;
      this.#watched.add(histogram);
      histogram.listen((ms) => {
        if (this.#durations.length < waitingMax) this.#durations.push([name, ms]);
      });
    }
  }
}
