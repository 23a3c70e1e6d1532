import { once } from 'node:events';
import { createServer, Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { showStatus } from '../../src/cli/inspect/status.ts';
import { survey } from '../../src/cli/inspect/survey.ts';
import { silencesIn } from '../../src/diagnosis/observation.ts';

it('status suggests --connect-timeout if a port stays silent', async () => {
  const server = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const errors = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => {
    vi.restoreAllMocks();
    server.close();
  });

  await showStatus({ endpoints: `127.0.0.1:${Reflect.get(Object(server.address()), 'port')}`, connectTimeout: 200 });

  expect(errors).toHaveBeenCalledWith(expect.stringContaining('raise --connect-timeout'));
});

it.each<[string, string | undefined, ((socket: Socket) => void) | undefined]>([
  ['is closed', 'refused', undefined],
  ['stays silent', 'timeout', (socket) => socket.resume()],
  ['resets connections', undefined, (socket) => socket.resetAndDestroy()],
])('a port that %s has the cause %s', async (_, cause, serve) => {
  const server = createServer((socket) => serve?.(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoints = `127.0.0.1:${Reflect.get(Object(server.address()), 'port')}`;
  if (serve === undefined) server.close();
  else onTestFinished(() => void server.close());
  const causes = async (): Promise<unknown[]> =>
    silencesIn((await survey({ endpoints, connectTimeout: 200 })).answers).map((silence) => silence.cause);

  // On a busy machine, the time limit may come first.
  await expect.poll(causes).toEqual([cause]);
});

it.each([
  ['127.0.0.1:7400', 'ENOTFOUND', undefined],
  ['127.0.0.1:7400', 'EHOSTUNREACH', undefined],
  ['127.0.0.1:7400', 'ETIMEDOUT', 'timeout'],
  ['127.0.0.1:07400', 'EHOSTUNREACH', undefined],
])('a connection to %s that fails with %s has the cause %s', async (endpoints, code, cause) => {
  const connect = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket) {
    return this.destroy(Object.assign(new Error('no answer'), { code }));
  });
  onTestFinished(() => connect.mockRestore());
  const found = async (): Promise<unknown[]> =>
    silencesIn((await survey({ endpoints, connectTimeout: 200 })).answers).map((each) => [each.reason, each.cause]);

  await expect.poll(found).toEqual([['no answer', cause]]);
});
