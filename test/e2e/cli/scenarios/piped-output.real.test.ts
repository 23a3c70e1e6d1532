import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { HoldfastClient } from 'holdfast';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { withoutSlowStarts } from '../../../slow-starts.ts';
import { temporaryDirectory } from '../../../support/directory.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { runToEnd } from '../../../support/subprocess.ts';

const cli = fileURLToPath(new URL('../../../../dist/src/cli/main.js', import.meta.url));

/** The exit code of what wrote into the pipe. */
const codeOfFirst = 'echo "$PIPESTATUS"';

/** More than a pipe holds. */
const lockCount = 700;

let serving: ProcessCluster;
let client: HoldfastClient;
beforeAll(async () => {
  serving = await ProcessCluster.start(['a']);
  client = await serving.connect();
  const names = Array.from({ length: lockCount }, (_, at) => `piped/${at}`);
  await Promise.all(names.map((name) => client.acquireLock(name, { metadata: 'x'.repeat(100) })));
});
afterAll(() => serving.stop());

/** Runs a line of bash in which `holdfast` is the built program. */
async function bash(line: string): Promise<{ readonly out: string; readonly stderr: string }> {
  const script = `holdfast() { "$NODE" "$CLI" "$@"; }; ${line}`;
  const environment = { NODE: process.execPath, CLI: cli, HOLDFAST_ENDPOINTS: serving.endpoints.join(',') };
  const { stdout, stderr } = await runToEnd(['-c', script], {
    program: 'bash',
    env: { ...process.env, ...environment },
  });
  return { out: stdout.trim(), stderr };
}

it('a backup can be piped into the restore of a new cluster', async () => {
  await using sealed = await ProcessCluster.start(['a'], { flags: ['--sealed'] });
  await using guard = await client.acquireLock('guard');
  await client.createRegister('piped').set('v', { guard });

  const { out } = await bash(`holdfast backup - | holdfast restore - --no-wait --endpoints ${sealed.addressOf('a')}`);

  expect(out).toBe('the cluster is restored from standard input, and open');
  await using restored = await sealed.connect();
  expect(await restored.createRegister('piped').get()).toMatchObject({ value: 'v' });
});

it('a backup fails if its reader has closed the pipe', async () => {
  // The writer starts only after `printf` has found that nobody reads.
  const writer = '{ trap "" PIPE; while printf x 2>/dev/null; do :; done; holdfast backup -; }';

  const { out, stderr } = await bash(`${writer} | true; ${codeOfFirst}`);

  expect([out, stderr]).toEqual(['74', expect.stringContaining('the backup was not written completely')]);
});

it('token --quiet prints only the token, and its hash on standard error', async () => {
  const { out, stderr } = await bash('holdfast token billing --quiet');

  expect(stderr).toContain(`"billing": "sha256:${createHash('sha256').update(out).digest('hex')}"`);
});

describe('output to a pipe', () => {
  it('arrives complete when its reader is slow to start', async () => {
    // Two such commands, one after the other, take longer than the first one needs for everything but its output.
    const reader = '{ holdfast locks >&2; holdfast locks >&2; cat; }';

    const { out } = await bash(`holdfast locks --json | ${reader}; ${codeOfFirst}`);

    const [json = '', code] = out.split('\n');
    expect(JSON.parse(json).locks).toHaveLength(lockCount);
    expect(code).toBe('0');
  });

  it('of the command under a lock also arrives complete', async () => {
    const { out } = await bash('holdfast lock big -- head -c 1000000 /dev/zero | (read -r -n 1 -d ""; wc -c)');

    expect(Number(out)).toBe(1_000_000 - 1);
  });

  it.each([
    ['a table', 'holdfast locks | head -n 1', /^LOCK/],
    ['a help text', 'holdfast --help | head -n 1', /^Usage/],
    ['events without end', 'holdfast watch --after 1 --json | head -n 1', /"kind"/],
  ])('ends silently when its reader closes early: %s', async (_name, line, first) => {
    const { out, stderr } = await bash(`${line}; ${codeOfFirst}`);

    expect(stderr).toBe('');
    expect(out).toMatch(first);
    expect(out.split('\n').at(-1)).toBe('0');
  });

  it('whose reader exits stops the demo, and leaves no processes or files', async () => {
    using folder = temporaryDirectory();

    const { out, stderr } = await bash(
      `TMPDIR='${folder.path}' holdfast demo --seconds 600 | head -n 2; ${codeOfFirst}`,
    );

    expect(withoutSlowStarts(stderr)).toBe('');
    expect(out.split('\n').at(-1)).toBe('0');
    expect(readdirSync(folder.path)).toEqual([]);
  });
});
