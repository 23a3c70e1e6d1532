import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { Failure, NodeStatus } from '../../gateway/index.ts';
import { Histogram, type HostFigures, type NodeFigures } from '../../metrics/index.ts';
import { measureMemory, systemClock } from '../../platform/index.ts';
import type { ApplicationCalls, NodeView } from './link/contract.ts';
import { unpackFigures } from './link/packed-figures.ts';

export interface NodeViewsDeps {
  /** See `ThreadTask`. */
  readonly port: MessagePort;
  readonly count: Int32Array;
  /** Sends the question. */
  readonly ask: (withFigures: boolean) => void;
}

/** How long the application waits for an answer, in milliseconds. The thread usually takes much less than one. */
const waitMsMax = 250;

/** Each metric asks for the figures, so one answer serves for this many milliseconds within a synchronous run. */
const freshMs = 20;

/**
 * The synchronous `status()` and `metrics()` of a node in another thread. It asks the thread and blocks until the answer is
 * there, so the result is as current as without a thread. If the thread is too busy, the latest known values are returned.
 */
export class NodeViews {
  readonly #deps: NodeViewsDeps;
  readonly #histograms = {
    diskWrites: new Histogram(),
    loopDelays: new Histogram(),
    applicationDelays: new Histogram(),
  };
  #status: NodeStatus | undefined;
  #figures: (NodeFigures & HostFigures) | undefined;
  /** The thread sends its first view without a question. */
  #isAnswerDue = true;
  #received = 0;
  #isLastReceived = false;
  /** The latest answer, until it is outdated. */
  #fresh: { readonly withFigures: boolean; readonly until: number } | undefined;
  #isClosed = false;

  constructor(deps: NodeViewsDeps) {
    this.#deps = deps;
  }

  /** Undefined if the thread hosts no node. */
  status(): NodeStatus | undefined {
    this.#refresh(false);
    return this.#status;
  }

  figures(): (NodeFigures & HostFigures) | undefined {
    this.#refresh(true);
    return this.#figures;
  }

  /** See `ApplicationCalls`. */
  readonly report: ApplicationCalls['report'] = (status, durations) => {
    if (this.#isClosed) return;
    this.#collect();
    if (!this.#isLastReceived) this.#status = status;
    for (const [name, ms] of durations) this.#histograms[name].announce(ms);
  };

  /** The thread is gone, so the values stay as they are. `failure`: why, unless the node was closed. */
  close(failure: Failure | undefined): void {
    if (this.#isClosed) return;
    this.#collect();
    this.#isClosed = true;
    const role = failure !== undefined || this.#status?.role === 'failed' ? 'failed' : 'stopped';
    this.#status &&= { ...this.#status, role, leader: undefined, reason: failure?.text ?? this.#status.reason };
    this.#figures &&= { ...this.#figures, role, hasLeader: false };
  }

  #refresh(withFigures: boolean): void {
    const fresh = this.#fresh;
    if (fresh !== undefined && (fresh.withFigures || !withFigures) && systemClock.now() < fresh.until) return;
    // A thread that still owes an answer is not waited for again.
    if (this.#isClosed || !this.#collect() || this.#isLastReceived) return;
    this.#isAnswerDue = true;
    this.#deps.ask(withFigures);
    const until = systemClock.now() + waitMsMax;
    while (!this.#collect() && systemClock.now() < until) {
      Atomics.wait(this.#deps.count, 0, this.#received | 0, until - systemClock.now());
    }
    this.#fresh = { withFigures, until: systemClock.now() + freshMs };
    void Promise.resolve().then(() => {
      this.#fresh = undefined;
    });
  }

  /** Reads the views that have come. Returns whether no answer is due. */
  #collect(): boolean {
    const { port } = this.#deps;
    for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port)) {
      const { isLast, status, figures }: NodeView = next.message;
      this.#received += 1;
      this.#isAnswerDue = false;
      this.#isLastReceived = isLast;
      this.#status = status;
      if (figures !== undefined || status === undefined) {
        this.#figures = figures && {
          ...unpackFigures(figures, this.#histograms),
          applicationHeap: measureMemory().heap,
        };
      }
    }
    return !this.#isAnswerDue;
  }
}
