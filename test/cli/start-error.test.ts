import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { serveSettings, typedNames } from '../../src/cli/serve/settings.ts';
import { startErrorText } from '../../src/cli/serve/start-error.ts';
import { Holdfast } from '../../src/index.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { temporaryDirectory } from '../support/directory.ts';

it.each([
  ['listen', {}, '127.0.0.1:7400', '--listen'],
  ['healthListen', {}, '127.0.0.1:8400, the health port for 127.0.0.1:7400,', '--listen'],
  ['healthListen', { healthListen: '127.0.0.1:9000' }, '127.0.0.1:9000', '--health-listen'],
])('a port in use is reported in one sentence that names its source: %s %j', (option, flags, port, flag) => {
  const cause = Object.assign(new Error('in use'), { code: 'EADDRINUSE', syscall: 'listen', option });
  const error = Object.assign(new Error(`${option}: in use`, { cause }), { code: 'CONNECTION' });

  expect(startErrorText(error, serveSettings(flags, {}), typedNames(flags, {}))).toBe(
    `${port} is in use: stop the process that listens there, or choose another port with ${flag}`,
  );
});

it('the error of a real node tells its health port from its other port', async () => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const flags = { healthListen: `127.0.0.1:${Reflect.get(Object(server.address()), 'port')}` };

  const opening = Holdfast.open({
    dataDir: temporaryDirectory({ removedBy: onTestFinished }).path,
    logger: silentLogger,
    ...flags,
  });
  const error = await opening.catch((thrown: unknown) => thrown);

  expect(startErrorText(error, serveSettings(flags, {}), typedNames(flags, {}))).toMatch(/with --health-listen$/);
});
