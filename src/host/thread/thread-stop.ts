import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads';
import { systemClock } from '../../platform/index.ts';
import type { StopLink } from './link/contract.ts';

/** How long a thread may take to end itself, before Node.js ends it wherever it is. Milliseconds. */
const stopTimeoutMs = { atTerminate: 500, atExit: 5_000 };

/** One listener serves all of these, because Node.js warns of more than ten. */
const running = new Set<ThreadStop>();

/**
 * Asks a thread to end itself before Node.js would end it: in `terminate`, and when the process exits. Only the thread can
 * close its sockets, and `worker/thread-end.ts` tells why it must.
 */
export class ThreadStop {
  /** For the task of the thread. */
  readonly link: StopLink;
  readonly #port: MessagePort;

  constructor() {
    const { port1, port2 } = new MessageChannel();
    this.#port = port1;
    this.link = { port: port2, mayRead: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) };
  }

  /** Replaces the worker's own `terminate`, because the application gets the worker too, by `process.on('worker')`. */
  guard(worker: Worker): void {
    // First, because a listener of the application may end the process at once.
    if (running.size === 0) process.prependListener('exit', ThreadStop.#stopAll);
    running.add(this);
    // A thread that has run out of memory cannot report that it reads no more.
    worker.once('error', () => this.#forget());
    const exited = new Promise<number>((resolve) => {
      worker.once('exit', (code) => {
        this.#forget();
        resolve(code);
      });
    });
    const force = worker.terminate.bind(worker);
    worker.terminate = () => {
      if (!running.has(this)) return force();
      this.#port.postMessage('stop');
      const timer = systemClock.after(stopTimeoutMs.atTerminate, () => void force());
      return exited.finally(() => timer.cancel());
    };
  }

  #forget(): void {
    this.#port.close();
    running.delete(this);
    if (running.size === 0) process.off('exit', ThreadStop.#stopAll);
  }

  static #stopAll(): void {
    const until = systemClock.now() + stopTimeoutMs.atExit;
    for (const stop of running) stop.#port.postMessage('stop');
    for (const { link } of running) Atomics.wait(link.mayRead, 0, 1, until - systemClock.now());
  }
}
