// A handler pipes a source to its response, and its client leaves. Sockets are real, and the adapters' timers are not.

import { PassThrough } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { Logger } from '@nestjs/common';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { freshName } from '../api/pair.ts';
import { fakeTimeouts, handlerCluster } from './handler-cluster.ts';
import { latch } from './latch.ts';
import { type Adapter, type Handler, lockedServer } from './locked-servers.ts';

const { provider, isHeld, stateAfter } = handlerCluster();

const nothing = (): undefined => undefined;

/** Resolves when the client has left. `advice` counts the warnings that advise `pipeline`. */
async function deserted(adapter: Adapter, handler: Handler) {
  const { send, begun } = await lockedServer(adapter, provider(), freshName(), handler);
  const leave = await send();
  const { handle } = await begun;
  const logger = adapter.startsWith('NestJS') ? Logger.prototype : handle.logger;
  const warn = vi.spyOn(logger, 'warn').mockImplementation(nothing);
  onTestFinished(() => warn.mockRestore());
  await isHeld(handle.name);
  fakeTimeouts();
  await leave();
  return { handle, advice: () => warn.mock.calls.filter((args) => args.join().includes('use pipeline')).length };
}

describe.each(['Express', 'NestJS on Express'] as const)('a pending handler of %s', (adapter) => {
  it('keeps its lock while it awaits a paused source, and the log says so once, after 10 s', async () => {
    const source = new PassThrough();
    const { handle, advice } = await deserted(adapter, ({ response }) => {
      source.pipe(response);
      return finished(source);
    });

    expect([await stateAfter(9_999, handle), advice()]).toEqual(['held', 0]);
    expect([await stateAfter(1, handle), advice()]).toEqual(['held', 1]);
    expect([await stateAfter(3_600_000, handle), advice(), source.destroyed]).toEqual(['held', 1, false]);
    source.end().resume();
  });

  it.each<[string, (source: PassThrough, response: NodeJS.WritableStream) => unknown]>([
    ['has used pipeline', (source, response) => pipeline(source, response).catch(nothing)],
    [
      'has another reader for its source',
      (source, response) => [source.pipe(response), source.pipe(new PassThrough())],
    ],
  ])('gets no such warning if it %s', async (_what, send) => {
    const work = latch();
    const { handle, advice } = await deserted(adapter, ({ response }) => {
      send(new PassThrough(), response);
      return work.opened;
    });

    expect([await stateAfter(60_000, handle), advice()]).toEqual(['held', 0]);
    work.open();
  });
});

it('a handler that has settled gets no such warning', async () => {
  const { handle, advice } = await deserted('Express', ({ response }) => void new PassThrough().pipe(response));

  expect([await stateAfter(600_000, handle), advice()]).toEqual(['given up', 0]);
});

describe.each(['Express', 'Fastify with a hijacked reply'] as const)('in %s', (adapter) => {
  // Vitest fails at an uncaught error.
  it.each([
    ['does not answer', false],
    ['ends its response at close', true],
  ])('a source can fail at the abort with an error of its own, if the handler %s', async (_what, endsAtClose) => {
    const source = new PassThrough();
    source.write('a');
    const { handle } = await deserted(adapter, ({ handle: { signal }, response, answer }) => {
      signal.addEventListener('abort', () => source.destroy(new Error('the download was aborted')));
      if (endsAtClose) response.on('close', () => response.end());
      answer(source);
    });

    expect([await stateAfter(10_000, handle), source.destroyed]).toEqual(['given up', true]);
    expect(source.listenerCount('error')).toBe(1);
  });

  it('a source gets no further listener for error, and none if its client has stayed', async () => {
    const [heard, unheard] = [new PassThrough().on('error', nothing), new PassThrough().end('done')];
    const { url, begun } = await lockedServer(adapter, provider(), freshName(), ({ answer }) => answer(unheard));
    await (await fetch(url)).text();
    const { handle } = await deserted(adapter, ({ answer }) => answer(heard));

    expect([await stateAfter(600_000, handle), await stateAfter(0, (await begun).handle)]).toEqual([
      'given up',
      'released',
    ]);
    expect([heard.listenerCount('error'), unheard.listenerCount('error')]).toEqual([1, 0]);
  });
});
