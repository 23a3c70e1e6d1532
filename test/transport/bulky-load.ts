import { setImmediate } from 'node:timers/promises';
import type { HoldfastNode } from '../../src/index.ts';
import { pollMsMax } from '../support/waiting.ts';

/** Two callers on each node, which acquire locks with long names all the time. */
export class BulkyLoad implements AsyncDisposable {
  readonly #nodes: readonly HoldfastNode[];
  readonly #callers: readonly Promise<void>[];
  #isClosed = false;
  /** The callers wait for this. */
  #pause: Promise<unknown> | undefined;

  constructor(nodes: readonly HoldfastNode[]) {
    this.#nodes = nodes;
    this.#callers = nodes.flatMap((node) => [0, 1].map((at) => this.#work(node, `${node.status().nodeId} ${at}`)));
  }

  /** Resolves when each node has got a lock that it requested after this call. Returns the milliseconds. */
  async grants(name: string): Promise<number> {
    const since = performance.now();
    await Promise.all(
      this.#nodes.map(async (node, at) => {
        // Requests of a closed node fail at once.
        while (!this.#isClosed && !(await isGranted(node, `${name} ${at}`))) await setImmediate();
      }),
    );
    return performance.now() - since;
  }

  /** Like `grants`, without new load meanwhile. A node that is behind would catch up only with the bandwidth left over. */
  grantsWithoutLoad(name: string): Promise<number> {
    const granted = this.grants(name);
    this.#pause = granted;
    return granted;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#callers);
  }

  async #work(node: HoldfastNode, at: string): Promise<void> {
    // Long names make much data, so that a connection is full soon after a fault has begun.
    const locks = Array.from({ length: 60 }, (_, lock) => ({ lock: `${at} ${lock} ${'x'.repeat(490)}` }));
    for (let round = 0; !this.#isClosed; round += 1) {
      const some = locks.slice(0, 1 + ((round * 17) % locks.length));
      await node.useAll(some, { timeout: pollMsMax }, () => {}).catch(() => setImmediate());
      await this.#pause;
    }
  }
}

/** A session can end during a fault, and requests then fail. */
const isGranted = (node: HoldfastNode, name: string): Promise<boolean> =>
  node
    .createLock(name)
    .use({ timeout: pollMsMax }, () => true)
    .catch(() => false);
