import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { runToEnd } from '../support/subprocess.ts';
import { isPosix } from '../systems.ts';

// The sidecar is a script of answers here. command.real.test.ts and faults.real.test.ts have the real one.

type Answer = readonly [status: number, body?: object] | 'closes' | 'silent';

/** A check to take out of the module: its text, and the replacement. */
type Fault = readonly [find: string, plant: string];

interface Script {
  readonly validFor?: number;
  readonly renewals?: readonly Answer[];
  readonly release?: Answer;
  readonly fault?: Fault;
}

const hasPython = spawnSync('python3', ['--version']).status === 0;
const source = readFileSync(new URL('../../examples/python/holdfast.py', import.meta.url), 'utf8');

const renewed: Answer = [200, { validFor: 600_000 }];
const inDoubt: Answer = [503, { retryable: true }];

/** Runs `work` within a hold. `pause()` moves the module's clock beyond every `validFor`. */
async function run(work: string, { validFor = 600_000, renewals = [], release = [204], fault }: Script = {}) {
  using folder = temporaryDirectory();
  if (fault !== undefined) expect(source).toContain(fault[0]);
  writeFileSync(join(folder.path, 'holdfast.py'), fault === undefined ? source : source.replace(...fault));
  const [calls, left] = [[] as string[], [...renewals]];
  const granted: Answer = [201, { id: 'x', validFor, locks: [{ name: 'a', fencingToken: 1 }] }];
  await using server = createServer((request, response) => {
    const call = request.method === 'DELETE' ? 'release' : request.url?.endsWith('renew') ? 'renew' : 'acquire';
    calls.push(call);
    const answer = call === 'renew' ? (left.shift() ?? 'closes') : { acquire: granted, release }[call];
    if (answer === 'closes') request.socket.destroy();
    else if (answer !== 'silent') response.writeHead(answer[0]).end(JSON.stringify(answer[1]));
  });
  await once(server.listen(join(folder.path, 's')), 'listening');
  const program = `import holdfast, os, sys
def pause():
    clock = holdfast.now
    holdfast.now = lambda: clock() + 700
try:
    with holdfast.Hold("s", [{"lock": "a"}]) as hold:
${work.replace(/^/gm, '        ')}
except holdfast.HoldError as error:
    print(error)`;
  const { stdout, stderr } = await runToEnd(['-uc', program], { program: 'python3', cwd: folder.path });
  return { printed: (stdout + stderr).trim().split('\n'), calls: calls.slice(1) };
}

const lost = 'the hold was lost during the work';

describe.runIf(isPosix && hasPython)('a hold in Python', () => {
  describe('whose renewal is late', () => {
    const checksLate = 'pause()\nprint(hold.is_certain(), hold.lost.is_set())';

    it.each<[string, readonly Answer[]]>([
      ['renews it', [renewed]],
      ['has it in doubt at first', [inDoubt, inDoubt, renewed]],
      ['had closed the idle connection', ['closes', renewed]],
      ['first promises a time that has already passed', [[200, { validFor: 0 }], renewed]],
    ])('is certain again if the sidecar %s', async (_, renewals) => {
      expect(await run(checksLate, { renewals })).toEqual({
        printed: ['True False'],
        calls: [...renewals.map(() => 'renew'), 'release'],
      });
    });

    it.each<[string, readonly Answer[]]>([
      ['has ended it', [[410, {}], renewed]],
      ['ends it after a doubt', [inDoubt, [410, {}]]],
      ['renews no more', [[503, { retryable: false }]]],
      ['is gone', []],
      ['does not answer', ['silent']],
    ])('is lost for good if the sidecar %s', async (_, renewals) => {
      const { printed } = await run(`${checksLate}\nprint(hold.is_certain())`, { renewals });

      expect(printed).toEqual(['False True', 'False', lost]);
    });

    it('would be certain without an answer if it did not read the clock', async () => {
      const fault: Fault = ['if now() < self.certain_until:\n                return True', 'return True'];

      expect((await run(checksLate, { fault })).printed).toEqual(['True False']);
    });
  });

  it('reports the loss to waiting work by itself if the sidecar falls silent', async () => {
    const { printed } = await run('print(hold.lost.wait())', { validFor: 900, renewals: ['silent'] });

    // A busy machine can use up the time before the work begins.
    expect(printed.at(-1)).toMatch(/^the hold was lost/);
  });

  it.each<[string, string, Answer, string]>([
    ['late, if the sidecar still had it', 'pause()', [204], ''],
    ['late, if the sidecar does not answer', 'pause()', 'closes', lost],
    ['in time, if the sidecar does not answer', 'pass', 'closes', ''],
    ['in time, if it was taken away', 'pass', [410, {}], lost],
  ])('has the right outcome when its work ends %s', async (_, work, release, outcome) => {
    expect(await run(work, { release })).toEqual({ printed: [outcome], calls: ['release'] });
  });

  describe('in a forked child', () => {
    const forks = (end: string): string => `if os.fork() == 0:
    print(hold.is_certain(), hold.lost.is_set())
    ${end}
else:
    os.wait()
    print(hold.is_certain(), hold.lost.is_set())`;

    it.each([
      ['sys.exit()', []],
      ['pass', ['the hold belongs to the parent of this process']],
    ])('is not certain, and stays with the parent after %s', async (end, errors) => {
      expect(await run(forks(end))).toEqual({ printed: ['False True', ...errors, 'True False'], calls: ['release'] });
    });

    it('would be released and certain there without the checks of the process', async () => {
      const released = await run(forks('sys.exit()'), { fault: ['if self._is_inherited():', 'if False:'] });
      const certain = await run(forks('sys.exit()'), { fault: ['self._owner == os.getpid() and ', ''] });

      expect([released.calls, certain.printed[0]]).toEqual([['release', 'release'], 'True True']);
    });
  });
});
