import type { HoldfastNode } from '../../src/index.ts';

/** A way to have many holds or waiters. */
export interface Shape {
  readonly name: string;
  /** Builds up `size` holds or waiters, and ends them all. */
  cycle(node: HoldfastNode, size: number): Promise<void>;
}

interface Releasable {
  release(): Promise<void>;
}

const maxHold = 3_600_000;

export const shapes: readonly Shape[] = [
  { name: 'holds', cycle: (node, size) => holdAll(size, (at) => node.acquireLock(`own/${at}`)) },
  {
    name: 'holds with maxHold',
    cycle: (node, size) => holdAll(size, (at) => node.acquireLock(`own/${at}`, { maxHold })),
  },
  {
    name: 'permits with maxHold',
    cycle: (node, size) => holdAll(size, () => node.createSemaphore('permits', size).acquire({ maxHold })),
  },
  {
    name: 'entries of one reentrant lock',
    cycle: (node, size) => holdAll(size, () => node.acquireLock('entered', { owner: 'one', reentrant: true })),
  },
  {
    name: 'reentrant locks',
    cycle: (node, size) => holdAll(size, (at) => node.acquireLock(`own/${at}`, { owner: `${at}`, reentrant: true })),
  },
  { name: 'waiters', cycle: (node, size) => queueUp(node, size, () => node.acquireLock('hot')) },
  {
    name: 'waiters with localHandOff',
    cycle: (node, size) => queueUp(node, size, () => node.acquireLock('hot', { localHandOff: true })),
  },
  {
    name: 'waiting owners that hold another lock',
    cycle: async (node, size) => {
      const own = await times(size, (at) => node.acquireLock(`own/${at}`, { owner: `${at}` }));
      await queueUp(node, size, (at) => node.acquireLock('hot', { owner: `${at}` }));
      await releaseAll(own);
    },
  },
];

async function holdAll(size: number, acquire: (at: number) => Promise<Releasable>): Promise<void> {
  await releaseAll(await times(size, acquire));
}

/** All requests wait for the lock `hot` before the first gets it. Each releases it at once. */
async function queueUp(node: HoldfastNode, size: number, acquire: (at: number) => Promise<Releasable>): Promise<void> {
  const first = await node.acquireLock('hot');
  const turns = times(size, async (at) => (await acquire(at)).release());
  await first.release();
  await turns;
}

const releaseAll = (handles: readonly Releasable[]): Promise<unknown> =>
  Promise.all(handles.map((handle) => handle.release()));

const times = <T>(count: number, run: (at: number) => Promise<T>): Promise<readonly T[]> =>
  Promise.all(Array.from({ length: count }, (_, at) => run(at)));
