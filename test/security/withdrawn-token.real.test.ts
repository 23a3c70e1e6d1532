import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { silentLogger as logger } from '../../src/platform/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';

const token = 'a-secret-token-of-the-billing-service';

it('a client whose token was withdrawn fails its calls with the next step, until the token is valid again', async () => {
  using directory = temporaryDirectory();
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const openAccepting = (accepted: string) => {
    const tokens = { billing: `sha256:${createHash('sha256').update(accepted).digest('hex')}` };
    const auth = { tokens, rules: [{ who: 'billing', acquire: ['*'] }] };
    return Holdfast.open({ dataDir: directory.path, listen, auth, insecure: true, logger });
  };
  await using first = await openAccepting(token);
  const { clusterId } = await first.status();
  await using client = await Holdfast.connect({ endpoints: [listen], token, clusterId, logger });
  await first.close();

  await using second = await openAccepting('another');
  await expect(client.acquireLock('job', { timeout: 60_000 })).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
    retryable: false,
    message: expect.stringContaining('connect again with a valid token'),
  });

  await second.close();
  const connected = new Promise((resolve) => client.on('connected', resolve));
  await using _third = await openAccepting(token);
  await connected;
  await using handle = await client.acquireLock('job');
  expect(handle.isHeld).toBe(true);
});
