import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { libraryAt } from '../adapters/holdfast.ts';
import { many } from '../table/many.ts';
import { countText, cpuUsDuring, logger, type OpenRows, openNode, type Row, scaled, sessionTtl, times } from './row.ts';

// Calls of the library, each beside a crowd that it should not have to look at.

/** The calls in one sample. */
const calls = 500;

/** Time for the garbage collector to finish with a new crowd, in milliseconds. */
const settleMs = 200;

export const flightRows: OpenRows = async (settings) => {
  const { node } = await openNode(settings);
  const crowd = scaled(settings, 10_000);
  let keys = 0;
  const time: Row['time'] = async (side) => {
    const key = `report/${keys++}`;
    const [begun, work] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const call = (): Promise<{ readonly ran: boolean }> =>
      node.singleFlight(key, () => {
        begun.resolve();
        return work.promise;
      });
    const results = times(1 + side * crowd, call);
    await begun.promise;
    // Otherwise the sample could pay for moving the whole crowd out of the young generation.
    globalThis.gc?.();
    await pause(settleMs);
    const us = await cpuUsDuring(() => many(calls, 1, () => nextTurn(results.push(call()))));
    work.resolve();
    assert.equal((await Promise.all(results)).filter(({ ran }) => ran).length, 1);
    return us / calls;
  };
  return [{ name: 'joining a single flight', sides: ['alone', `behind ${countText(crowd)} callers`], time }];
};

export const timeoutRows: OpenRows = async (settings) => {
  const { Holdfast } = await libraryAt(settings.root);
  const { node, endpoints } = await openNode(settings);
  const client = await Holdfast.connect({ endpoints, logger, sessionTtl });
  const limits = [10, scaled(settings, 1_000)] as const;
  for (const [side, limit] of limits.entries()) await many(limit, 500, () => node.acquireSemaphore(`${side}`, limit));
  const timeOut = (side: 0 | 1): Promise<void> =>
    assert.rejects(client.acquireSemaphore(`${side}`, limits[side], { timeout: 600 }), { code: 'TIMEOUT' });
  return [
    {
      name: 'a timeout at a semaphore',
      sides: ['10 holders', `${countText(limits[1])} holders`],
      time: async (side) => (await cpuUsDuring(() => many(calls, calls, () => timeOut(side)))) / calls,
    },
  ];
};

export const listRows: OpenRows = async (settings) => {
  const { Holdfast } = await libraryAt(settings.root);
  const auth = { rules: [{ who: '*', acquire: ['shop/*'], inspect: ['shop/*'] }] };
  const { node, endpoints } = await openNode(settings, { auth, insecure: true });
  const client = await Holdfast.connect({ endpoints, logger, sessionTtl });
  const [own, foreign, lists] = [100, scaled(settings, 50_000), 200];
  await many(foreign, 500, (at) =>
    node.createLease(`${at % 2 === 0 ? 'billing' : 'users'}/${at}`, 'id').tryAcquire({ ttl: sessionTtl }),
  );
  await many(own, own, (at) => client.acquireLock(`shop/${at}`));
  const list = async (prefix: string): Promise<void> => assert.equal((await client.list({ prefix })).locks.length, own);
  return [
    {
      name: `a limited list among ${countText(foreign)} foreign locks`,
      sides: ['with its prefix', 'without'],
      time: async (side) => (await cpuUsDuring(() => many(lists, 1, () => list(side === 0 ? 'shop/' : '')))) / lists,
    },
  ];
};

/** Owners switch on the search for deadlocks, at each node. A test cluster waits for no disk. */
export const ownerRows: OpenRows = async (settings) => {
  const { createTestCluster }: typeof import('holdfast/testing') = await import(
    pathToFileURL(join(settings.root, 'dist/src/testing/public.js')).href
  );
  const cluster = await createTestCluster({ nodes: 3, sessionTtl });
  const node = cluster.node(cluster.leader ?? 'a');
  const permits = scaled(settings, 1_500);
  const row = (name: string, work: () => Promise<void>): Row => ({
    name: `${name} among ${countText(permits)} holders of permits`,
    sides: ['without owners', 'with owners'],
    time: async (side) => {
      const pool = node.createSemaphore('pool', permits);
      const job = (): Promise<void> => pool.use(work);
      const jobs = (): Promise<unknown> =>
        Promise.all(times(2 * permits, (at) => (side === 0 ? job() : node.withOwner(`job/${at}`, job))));
      return (await cpuUsDuring(jobs)) / (2 * permits);
    },
  });
  const [ledger, journal] = [node.createLock('ledger'), node.createLock('journal')];
  return [
    row('queuing for one lock', () => ledger.use(() => undefined)),
    row('queuing for two locks at once', () => node.useAll([{ lock: 'ledger' }, { lock: 'journal' }], () => undefined)),
    row('queuing for one lock after another', () => ledger.use(() => journal.use(() => undefined))),
  ];
};
