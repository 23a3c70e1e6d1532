import { expect, it } from 'vitest';
import { inTypedNames } from '../../src/cli/common/typed-names.ts';
import { typedNames } from '../../src/cli/serve/settings.ts';
import { Holdfast } from '../../src/index.ts';
import { messageOf } from '../../src/platform/index.ts';

const environment = { HOLDFAST_SESSION_TTL: '50ms', HOLDFAST_TLS_CERT: 'a.crt' };
const nameOf = typedNames({ listen: '10.0.0.1:7400' }, environment);

it.each([
  ['sessionTtl must be at least 1000, got 50', 'HOLDFAST_SESSION_TTL must be at least 1000ms, got 50ms'],
  [
    'electionTimeout (200) must be at least 5 times heartbeatInterval (100)',
    '--election-timeout (200ms) must be at least 5 times --heartbeat-interval (100ms)',
  ],
  ['limits.keptEvents must be at least 1024, got 10', '--kept-events must be at least 1024, got 10'],
  ['tls: ENOENT: no such file or directory', 'HOLDFAST_TLS_CERT: ENOENT: no such file or directory'],
  [
    'listen: 10.0.0.1:7400 is not a loopback address, and plaintext beyond loopback needs the option insecure: true',
    '--listen: 10.0.0.1:7400 is not a loopback address, and plaintext beyond loopback needs --insecure',
  ],
  [
    'members: this node, "a", is not among b; to join a cluster that exists, set join: true',
    '--members: this node, "a", is not among b; to join a cluster that exists, pass --join',
  ],
  [
    '/data/listen is in use by another process. To share its node, set shared: true in all processes',
    '/data/listen is in use by another process',
  ],
])('an error names a setting as the user typed it: %s', (message, shown) => {
  expect(inTypedNames(message, nameOf)).toBe(shown);
});

it.each([
  ['tls: key: no.key does not exist', '--tls-key: key: no.key does not exist'],
  ['tls: cert: a/tls.crt does not exist', 'HOLDFAST_TLS_DIR: cert: a/tls.crt does not exist'],
  ['tls: the files do not fit', 'HOLDFAST_TLS_DIR, --tls-key: the files do not fit'],
])('an error about a TLS file names the setting that gives this file: %s', (message, shown) => {
  expect(inTypedNames(message, typedNames({ tlsKey: 'no.key' }, { HOLDFAST_TLS_DIR: 'a' }))).toBe(shown);
});

it.each([
  [{ sessionTtl: 50 }, /^HOLDFAST_SESSION_TTL .* \d+ms.* 50ms$/],
  [{ electionTimeout: 200, heartbeatInterval: 100 }, /^--election-timeout \(200ms\).* 5 .*interval \(100ms\)/],
  [{ listen: '127.0.0.1:7400', members: {} }, /^--members /],
  [{ listen: '127.0.0.1:7400', members: { b: '127.0.0.1:7401' } }, /^--members: .*pass --join$/],
])('the error that the library throws for %j is shown with flags and units', async (options, shown) => {
  const message = await Holdfast.open({ dataDir: 'unused', ...options }).then(() => 'opened', messageOf);

  expect(inTypedNames(message, nameOf)).toMatch(shown);
});
