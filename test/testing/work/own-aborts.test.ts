// Which uncaught errors Holdfast listens for. `own-aborts.real.test.ts` shows what that does to a process.

import { once } from 'node:events';
import { addAbortSignal, PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { withLock } from '../../../src/adapters/fetch.ts';
import { processWarnings } from '../../adapters/warnings.ts';
import { codeOf, start } from '../start.ts';
import { adapterKinds, type Held, kinds } from './kinds.ts';

/** Announces the error as Node.js does, and tells whether that has added a listener. */
function isTolerated(error: unknown, origin: NodeJS.UncaughtExceptionOrigin = 'uncaughtException'): boolean {
  const listenersAfter = (announced: unknown, from: string): number => {
    Reflect.apply(process.emit, process, ['uncaughtExceptionMonitor', announced, from]);
    return process.listenerCount('uncaughtException');
  };
  return listenersAfter(error, origin) > listenersAfter(new Error('unrelated'), 'uncaughtException');
}

const errorOfStream = async (signal: AbortSignal): Promise<unknown> =>
  (await once(addAbortSignal(signal, new PassThrough()), 'error'))[0];

async function signalAfterFailure(run = kinds['use']): Promise<AbortSignal> {
  const cluster = await start({ nodes: 1, time: 'virtual' });
  const begun = Promise.withResolvers<AbortSignal>();
  const work = ({ signal }: Held): never => {
    begun.resolve(signal);
    throw new Error('a bad row');
  };
  await cluster.settle(codeOf(run?.(cluster.node('a'), work) ?? Promise.resolve()));
  return await begun.promise;
}

it.each(Object.entries({ ...kinds, ...adapterKinds }))(
  'the error of a stream that is aborted after a throw in %s is one warning',
  async (_kind, run) => {
    processWarnings();
    const error = await errorOfStream(await signalAfterFailure(run));
    const warnings = processWarnings();

    expect(isTolerated(error)).toBe(true);
    expect(warnings).toEqual([expect.stringContaining('no listener for "error"')]);
  },
);

it('a rejection, the bare reason, a wrapper of the program and a lookalike are not tolerated', async () => {
  const signal = await signalAfterFailure();
  const { reason } = signal;
  const lookalike = AbortSignal.abort(new DOMException(reason.message, { name: reason.name, cause: reason.cause }));
  const others = [reason, new Error('no rollback', { cause: reason }), await errorOfStream(lookalike), null, 'text'];

  expect(isTolerated(await errorOfStream(signal), 'unhandledRejection')).toBe(false);
  expect(others.filter((error) => isTolerated(error))).toEqual([]);
});

it.each([
  ['given up', true],
  ['lost', false],
])('the error of a lock that is %s is tolerated, also when it is wrapped: %s', async (how, expected) => {
  await signalAfterFailure();
  processWarnings();
  const node = (await start({ nodes: 1, time: 'real' })).node('a');
  const begun = Promise.withResolvers<AbortSignal>();
  const handler = withLock(node, 'x', ({ signal }, _request: Request) => {
    begun.resolve(signal);
    return new Response(new ReadableStream());
  });
  const { body } = await handler(new Request('http://localhost/'));
  const signal = await begun.promise;
  const failed = errorOfStream(signal);

  await (how === 'lost' ? node.forceRelease('x', { actor: 'ann', reason: '' }) : body?.cancel());

  expect([isTolerated(await failed), isTolerated(signal.reason)]).toEqual([expected, expected]);
  expect(isTolerated(signal.reason, 'unhandledRejection')).toBe(false);
  await body?.cancel();
});
