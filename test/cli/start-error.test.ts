import { expect, it } from 'vitest';
import { serveSettings, typedNames } from '../../src/cli/serve/settings.ts';
import { startErrorText } from '../../src/cli/serve/start-error.ts';

it.each([
  ['listen', {}, '127.0.0.1:7400', '--listen'],
  ['healthListen', {}, '127.0.0.1:8400, the health port for 127.0.0.1:7400,', '--listen'],
  ['healthListen', { healthListen: '127.0.0.1:9000' }, '127.0.0.1:9000', '--health-listen'],
])('a port in use is reported in one sentence that names its source: %s %j', (option, flags, port, flag) => {
  const cause = Object.assign(new Error('in use'), { code: 'EADDRINUSE', syscall: 'listen' });
  const error = Object.assign(new Error(`${option}: in use`, { cause }), { code: 'CONNECTION' });

  expect(startErrorText(error, serveSettings(flags, {}), typedNames(flags, {}))).toBe(
    `${port} is in use: stop the process that listens there, or choose another port with ${flag}`,
  );
});
