import { createServer, type Server } from 'node:http';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { exitCodes } from '../../src/cli/output/exit-codes.ts';
import { checkHealth } from '../../src/cli/serve/health.ts';
import { freePorts } from '../support/ports.ts';

let port = 0;
let server: Server;
let answers: number[] = [];
beforeEach(async () => {
  [port = 0] = await freePorts(1);
  answers = [];
  // Answers with these codes in turn, and keeps the last one. Without any, it does not answer at all.
  server = createServer((_, response) => {
    const code = answers.length > 1 ? answers.shift() : answers[0];
    if (code !== undefined) response.writeHead(code).end('{}');
  });
});
afterEach(async () => {
  server.closeAllConnections();
  if (server.listening) await new Promise((resolve) => server.close(resolve));
});

const listen = (): Promise<void> => new Promise((resolve) => server.listen(port, '127.0.0.1', resolve));
const check = (wait?: number): Promise<void> =>
  checkHealth({ address: `127.0.0.1:${port}`, timeout: 1_000, ...(wait === undefined ? {} : { wait }) });

describe('a health check that waits', () => {
  it('exits when the node is ready, even if it was not running at first', async () => {
    answers = [503, 503, 200];
    const checked = check(30_000);
    await listen();

    await checked;

    expect(answers).toEqual([200]);
  });

  it.each([
    ['has no port', [], /cannot be reached/, false],
    ['is not ready', [503], /answered 503/, true],
    ['does not answer', [], /no answer within/, true],
  ])('exits with 69 after the timeout if the node %s', async (_, codes, message, isListening) => {
    answers = [...codes];
    if (isListening) await listen();
    let since = 0;
    const failure = (): Promise<unknown> => {
      since = performance.now();
      return check(700).catch((error: unknown) => error);
    };

    // On a busy machine, a check can end before the answer.
    await expect.poll(failure).toMatchObject({
      exitCode: exitCodes.unavailable,
      message: expect.stringMatching(message),
    });

    expect(performance.now() - since).toBeGreaterThan(400);
  });

  it('exits at once if the port belongs to another service', async () => {
    answers = [404, 200];
    await listen();

    await expect(check(30_000)).rejects.toMatchObject({ message: expect.stringContaining('answered 404') });
  });
});

it('a health check without a wait time makes one attempt', async () => {
  answers = [503, 200];
  await listen();

  await expect(check()).rejects.toMatchObject({ message: expect.stringContaining('answered 503') });
});
