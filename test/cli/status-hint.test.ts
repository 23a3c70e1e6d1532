import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { showStatus } from '../../src/cli/inspect/status.ts';
import { causeOf } from '../../src/cli/inspect/survey.ts';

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

it.each([
  'nobody listens there',
  'getaddrinfo ENOTFOUND silent-timeout',
  'connect EHOSTUNREACH 10.0.0.1:7400',
  'read ECONNRESET',
])('status does not suggest --connect-timeout after "%s"', (reason) => {
  const error = `not connected after 3000 ms: no node that serves could be reached (db:7400: ${reason})`;

  expect(causeOf(error, 69)).not.toBe('timeout');
});
