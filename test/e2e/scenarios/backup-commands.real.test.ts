import { readdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cli, run } from '../../support/cli.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { pollMsMax, until } from '../../support/waiting.ts';

const environmentOf = (serving: ProcessCluster) => ({ HOLDFAST_ENDPOINTS: serving.endpoints.join(',') });

const tryLock = (serving: ProcessCluster, timeoutMs = 1_000) =>
  run(['lock', 'x', '--timeout', `${timeoutMs}ms`, '--', 'true'], environmentOf(serving));

/** Writes a backup of a cluster that has granted a lock, and returns its path. */
async function backedUp(serving: ProcessCluster): Promise<string> {
  const file = join(serving.folder, 'backup.jsonl');
  expect(await tryLock(serving, pollMsMax)).toMatchObject({ code: 0 });
  expect(await run(['backup', file], environmentOf(serving))).toMatchObject({ code: 0, stderr: '' });
  return file;
}

let source: ProcessCluster;
let backup: string;
beforeAll(async () => {
  source = await ProcessCluster.start(['a']);
  backup = await backedUp(source);
});
afterAll(() => source.stop());

describe('holdfast backup', () => {
  it('replaces a good backup only by a complete one, and leaves nothing else behind', async () => {
    await using serving = await ProcessCluster.start(['a']);
    const file = await backedUp(serving);
    const before = readFileSync(file, 'utf8');
    const names = readdirSync(serving.folder);
    await serving.node('a').kill();

    const failed = await run(['backup', file, '--connect-timeout', '500ms'], environmentOf(serving));

    expect(failed).toMatchObject({ code: 69 });
    expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual([before, 0o600]);
    expect(readdirSync(serving.folder)).toEqual(names);
    expect(await run(['backup', file, '--data-dir', serving.dataDir('a')])).toMatchObject({ code: 0 });
    expect(readFileSync(file, 'utf8')).not.toBe(before);
  });

  it('keeps the backup of another cluster, warns once, and succeeds', async () => {
    using folder = temporaryDirectory();
    const file = join(folder.path, 'locks.jsonl');
    const lost = readFileSync(new URL('../../backup/format-1.jsonl', import.meta.url), 'utf8');
    const { clusterId } = JSON.parse(lost.split('\n')[0] ?? '');
    const kept = join(realpathSync(folder.path), `locks.${clusterId}.jsonl`);
    writeFileSync(file, lost);

    const first = await run(['backup', file, '--json'], environmentOf(source));
    const second = await run(['backup', file, '--json'], environmentOf(source));

    expect(first).toMatchObject({ code: 0, stderr: expect.stringContaining(`is kept as ${kept}`) });
    expect(JSON.parse(first.out)).toMatchObject({ file, previous: { file: kept, clusterId } });
    expect(second).toMatchObject({ code: 0, stderr: '', out: expect.not.stringContaining('previous') });
    expect([readFileSync(kept, 'utf8'), readdirSync(folder.path).length]).toEqual([lost, 2]);
  });

  it('does not replace a device', async () => {
    expect(await run(['backup', '/dev/null'], environmentOf(source))).toMatchObject({ code: 64 });
  });
});

describe('holdfast restore', () => {
  it('that is killed leaves the cluster sealed, and can be run again', async () => {
    await using serving = await ProcessCluster.start(['a'], { flags: ['--sealed'] });
    const killed = new Cli(['restore', backup], environmentOf(serving));
    await until('the wait for old holders', () => killed.stderr.includes('the cluster opens in'));
    await killed.kill();

    expect(await tryLock(serving)).toMatchObject({ code: 75, stderr: expect.stringContaining('sealed') });
    expect(await run(['restore', backup, '--no-wait'], environmentOf(serving))).toMatchObject({ code: 0 });
    expect(await run(['lock', 'x', '--timeout', '10s', '--', 'true'], environmentOf(serving))).toMatchObject({
      code: 0,
    });
    expect(await run(['restore', backup], environmentOf(serving))).toMatchObject({
      code: 64,
      stderr: expect.stringContaining('already open'),
    });
  });

  it('names the line of a damaged file, and the cluster stays sealed', async () => {
    const lines = readFileSync(backup, 'utf8').split('\n');
    await using serving = await ProcessCluster.start(['a'], { flags: ['--sealed'] });
    const file = join(serving.folder, 'damaged.jsonl');
    writeFileSync(file, lines.slice(0, 2).join('\n'));

    const refused = await run(['restore', file], environmentOf(serving));

    expect(refused).toMatchObject({ code: 64, stderr: expect.stringContaining('line 3 of the backup is missing') });
    expect(await tryLock(serving)).toMatchObject({ code: 75 });
    expect(await run(['unseal', '--no-wait'], environmentOf(serving))).toMatchObject({ code: 0 });
  });
});
