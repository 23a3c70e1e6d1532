import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/platform/index.ts';
import type { Answer } from '../../src/sidecar/answers.ts';
import { createSidecarServer } from '../../src/sidecar/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { isPosix } from '../systems.ts';

/** A server whose first request waits until the test answers it, and a caller that has sent it and closed its sending half. */
async function halfClosed() {
  const path = join(temporaryDirectory({ removedBy: onTestFinished }).path, 's');
  const answer = Promise.withResolvers<Answer>();
  const waiting = Promise.withResolvers<AbortController | Answer>();
  const server = createSidecarServer(
    {
      answer: ({ beginWait }) => {
        waiting.resolve(beginWait());
        return answer.promise;
      },
    },
    systemClock,
  );
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(path), 'listening');
  const ended = new Promise((resolve) => server.once('connection', (socket) => socket.once('end', resolve)));
  const caller = connect({ path, allowHalfOpen: true }).end('POST /v1/holds HTTP/1.1\r\ncontent-length: 2\r\n\r\n{}');
  await ended;
  return { caller, answer, signal: ((await waiting.promise) as AbortController).signal };
}

describe.runIf(isPosix)('a caller that has closed its sending half', () => {
  it('gets its answer, and then the end of the connection', async () => {
    const { caller, answer } = await halfClosed();

    answer.resolve({ status: 201, body: { id: 'late' } });

    expect(await text(caller)).toMatch(/^HTTP\/1.1 201.*\{"id":"late"\}\n$/s);
  });

  it('waits until it leaves', async () => {
    const { caller, signal } = await halfClosed();
    expect(signal.aborted).toBe(false);

    caller.destroy();

    await expect.poll(() => signal.aborted).toBe(true);
  });
});

// Node.js runs these limits on a clock of its own, and the shortest would take a minute.
it('no time limit of Node.js closes a connection, before or after its first request', () => {
  const server = createSidecarServer({ answer: async () => ({ status: 204 }) }, systemClock);

  expect(server).toMatchObject({ timeout: 0, keepAliveTimeout: 0, headersTimeout: 0, requestTimeout: 0 });
});
