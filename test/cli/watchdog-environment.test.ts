import { expect, it } from 'vitest';
import { watchdogEnvironment } from '../../src/cli/watchdog/environment.ts';

it('the watchdog gets nothing that the user preloads', () => {
  expect(watchdogEnvironment({ PATH: '/bin', NODE_OPTIONS: '--inspect --require ./tracing.cjs' })).toEqual({
    PATH: '/bin',
  });
});

it.each([
  '--require /app/.pnp.cjs --experimental-loader file:///app/.pnp.loader.mjs',
  '--require "/my app/.pnp.cjs" --experimental-loader file:///my%20app/.pnp.loader.mjs',
  '--require="C:\\\\my app\\\\.pnp.cjs"',
])("the watchdog keeps the loaders of Plug'n'Play: %s", (loaders) => {
  const given = { NODE_OPTIONS: `--import ./tracing.mjs ${loaders} --inspect` };

  expect(watchdogEnvironment(given)).toEqual({ NODE_OPTIONS: loaders });
});
