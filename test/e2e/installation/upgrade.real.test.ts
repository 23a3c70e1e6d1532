import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import { type Document, document } from '../../docs/markdown.ts';
import { commandsOf } from '../../docs/procedures.ts';
import { levelOf, releases } from '../../formats/golden.ts';
import { freePorts } from '../../support/ports.ts';
import { needsLinux } from '../../systems.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';
import { Installation } from './installation.ts';

const present = fileURLToPath(new URL('../../..', import.meta.url));
const page = document('docs/production.md');

const blocksAt = (from: Document, heading: string): readonly string[] => commandsOf(from, heading, 'embedded');

/** Starts a release by the page that it came with. The only addition is a client `holder`, with a rule for its lock. */
async function install(shop: Installation, commit: string, build: string): Promise<void> {
  const text = execFileSync('git', ['show', `${commit}:${page.path}`], { cwd: present, encoding: 'utf8' });
  const { rules } = JSON.parse(/^\{ "rules".*/m.exec(text)?.[0] ?? '');
  const permissions = { rules: [...rules, { who: 'holder', acquire: ['ledger'], inspect: ['ledger'] }] };
  writeFileSync(shop.pathOf('permissions.json'), JSON.stringify(permissions));
  writeFileSync(shop.pathOf('holdfast-OLD.tgz'), build);
  writeFileSync(shop.pathOf('holdfast-NEW.tgz'), present);
  await shop.type('npm install ./holdfast-OLD.tgz && cp node_modules/holdfast/examples/express/*.mjs .');
  const blocks = blocksAt({ ...page, text: text.replace('### Deploying\n', '') }, '## On three machines');
  // The last block only deploys once more, as the upgrade will.
  for (const block of blocks.slice(0, -1)) await shop.type(block);
  await shop.type('npx holdfast cert client holder --dir production');
}

it.for(releases.slice(releases.indexOf('0.4.0')))(
  'a quiet installation of %s is upgraded, rolled back, upgraded and raised by the manual, and keeps a lock and its backup job',
  { timeout: 600_000 },
  async (release, context) => {
    needsLinux('several loopback addresses');
    const former = await builtRelease(commitOf[release]);
    if ('missing' in former) return context.skip(former.missing);
    await using shop = new Installation(await freePorts(Installation.portCount));
    await install(shop, commitOf[release], former.root);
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
    const [setJoin = '', upgrade = '', rollBack = '', raise = ''] = blocksAt(page, '### Upgrading Holdfast');
    for (const block of [...blocksAt(page, '## On three machines'), setJoin]) await shop.type(block);

    // A repeated rollout would stop a replica of the former layout that looks unhealthy.
    await shop.type('ready 10.0.0.3');
    expect(await shop.type(upgrade)).not.toContain('second-cluster');
    await expectWorking(present, levelOf[release]);
    await shop.type(rollBack);
    await expectWorking(former.root, levelOf[release]);
    await shop.type(upgrade);
    await shop.type(raise);
    await expectWorking(present, knownLevels.max);

    expect(shop.failures).toEqual([]);
    expect(shop.temporaryFiles).toEqual([]);
  },
);
