import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { run } from '../support/cli.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freeAddress } from '../support/ports.ts';

it('locks shows labels and metadata as text, to a client whose token has quotes', async () => {
  using directory = temporaryDirectory();
  const listen = await freeAddress();
  const token = 't'.repeat(43);
  const tokens = { ops: `sha256:${createHash('sha256').update(token).digest('hex')}` };
  const auth = { tokens, rules: [{ who: 'ops', inspect: ['*'] }] };
  await using node = await Holdfast.open({ dataDir: directory.path, listen, auth, insecure: true, label: 'web-2' });
  await node.acquireLock('x', { metadata: 'job\n\u001b[2J7' });
  await new Promise((onQueued, reject) => node.acquireLock('x', { metadata: 'job 8', onQueued }).catch(reject));
  const environment = { HOLDFAST_ENDPOINTS: listen, HOLDFAST_TOKEN: `"${token}"\r` };

  const results = await Promise.all([['x'], [], ['--waiting']].map((more) => run(['locks', ...more], environment)));

  for (const { out } of results) expect(out).toMatch(/METADATA\nx .* web-2 .* job\\u\{a\}\\u\{1b\}\[2J7$/m);
  expect(results[0]?.out).toMatch(/METADATA\n1 .* web-2 .* job 8$/m);
});

it('locks shows when a lease ends', async () => {
  using directory = temporaryDirectory();
  const listen = await freeAddress();
  await using node = await Holdfast.open({ dataDir: directory.path, listen });
  await node.createLease('x', 'order').tryAcquire({ expireAfter: 86_400_000 });

  expect((await run(['locks'], { HOLDFAST_ENDPOINTS: listen })).out).toMatch(/EXPIRES\nx .* a lease .* in 24 h$/m);
});

it('health finds the node of HOLDFAST_CONFIG', async () => {
  using directory = temporaryDirectory();
  const options = { dataDir: join(directory.path, 'data'), healthListen: await freeAddress() };
  const config = join(directory.path, 'holdfast.json');
  writeFileSync(config, JSON.stringify(options));
  await using _node = await Holdfast.open(options);

  expect(await run(['health', '--live'], { HOLDFAST_CONFIG: config })).toMatchObject({ code: 0, stderr: '' });
});
