import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import { type Document, document } from '../../docs/markdown.ts';
import { commandsOf } from '../../docs/procedures.ts';
import { levelOf } from '../../formats/golden.ts';
import { lastRelease } from '../../formats/last-release.ts';
import { freePorts } from '../../support/ports.ts';
import { needsLinux } from '../../systems.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';
import { Installation } from './installation.ts';

const present = fileURLToPath(new URL('../../..', import.meta.url));
const page = document('docs/production.md');

const blocksAt = (from: Document, heading: string): readonly string[] => commandsOf(from, heading, 'embedded');

const pageAt = (commit: string): string =>
  execFileSync('git', ['show', `${commit}:${page.path}`], { cwd: present, encoding: 'utf8' });

/** Starts a build by the text of its page. The only addition is a client `holder`, with a rule for its lock. */
async function install(shop: Installation, text: string, build: string): Promise<void> {
  const { rules } = JSON.parse(/^\{ "rules".*/m.exec(text)?.[0] ?? '');
  const permissions = { rules: [...rules, { who: 'holder', acquire: ['ledger'], inspect: ['ledger'] }] };
  writeFileSync(shop.pathOf('permissions.json'), JSON.stringify(permissions));
  writeFileSync(shop.pathOf('holdfast-OLD.tgz'), build);
  writeFileSync(shop.pathOf('holdfast-NEW.tgz'), present);
  await shop.type('npm install ./holdfast-OLD.tgz && cp node_modules/holdfast/examples/express/*.mjs .');
  const blocks = blocksAt({ ...page, text: text.replace('### Deploying\n', '') }, '## On three machines');
  // The last block only deploys once more, as the upgrade will.
  for (const block of blocks.slice(0, -1)) await shop.type(block);
  await shop.type('node_modules/.bin/holdfast cert client holder --dir production');
}

it('a new installation starts by the manual, and a rollout begins with the replica that is down', {
  timeout: 300_000,
}, async () => {
  needsLinux('several loopback addresses');
  await using shop = new Installation(await freePorts(Installation.portCount));
  await install(shop, page.text, present);
  const [, rollout = ''] = blocksAt(page, '### Deploying');

  await shop.type("remote c 'systemctl stop shop'");
  expect(await shop.type('can_stop a /opt/shop/current || echo "refused with $?"')).toContain('refused with 69');
  expect(await shop.type(rollout)).not.toContain('second-cluster');

  expect(shop.builds).toEqual([present, present, present]);
  expect(shop.failures).toEqual([]);
});

it('a quiet installation of the last release is upgraded, rolled back, upgraded and raised by the manual, and keeps a lock and its backup job', {
  timeout: 600_000,
}, async (context) => {
  needsLinux('several loopback addresses');
  const former = await builtRelease(commitOf[lastRelease]);
  if ('missing' in former) return context.skip(former.missing);
  await using shop = new Installation(await freePorts(Installation.portCount));
  await install(shop, pageAt(commitOf[lastRelease]), former.root);
  const { endpoints } = shop;
  const { Holdfast } = await entryOf(former.root);
  await using holder = await Holdfast.connect({
    endpoints,
    tls: shop.pathOf('production/holder'),
    sessionTtl: 60_000,
  });
  const guard = await holder.acquireLock('ledger');
  await holder.createRegister('ledger').set('balanced', { guard });
  const backUp = `node ${former.root}/dist/src/cli/main.js backup last.jsonl --endpoints ${endpoints} --tls-dir production/ops`;
  const expectWorking = async (build: string, level: number): Promise<void> => {
    expect(shop.builds).toEqual([build, build, build]);
    await expect.poll(async () => (await holder.status()).level).toBe(level);
    expect([guard.signal.reason, await holder.verify(guard)]).toEqual([undefined, true]);
    await shop.type(`rm -f last.jsonl && ${backUp}`);
    expect(readFileSync(shop.pathOf('last.jsonl'), 'utf8')).toContain('balanced');
  };
  const [takeRelease = '', upgrade = '', rollBack = '', raise = ''] = blocksAt(page, '### Upgrading Holdfast');

  await shop.type(takeRelease);
  expect(await shop.type(upgrade)).not.toContain('second-cluster');
  await expectWorking(present, levelOf[lastRelease]);
  await shop.type(rollBack);
  await expectWorking(former.root, levelOf[lastRelease]);
  for (const block of [takeRelease, upgrade, raise]) await shop.type(block);
  await expectWorking(present, knownLevels.max);

  expect(shop.failures).toEqual([]);
  expect(shop.temporaryFiles).toEqual([]);
});
