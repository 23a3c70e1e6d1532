import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { entriesAfter, start } from '../samples.ts';
import { copiesRoot, imageOf } from './image.ts';
import { runSteps, Script } from './steps.ts';
import { checkDirectory, type Verdict } from './verdict.ts';

/** `HOLDFAST_TEST_KILLS=500` kills that many processes. */
const kills = Number(process.env['HOLDFAST_TEST_KILLS'] ?? 6);

interface Kill {
  readonly step: number;
  readonly turns: number;
  readonly writer: string;
}

/** Uses all operations of a store. At level 3 it moves the log into segments. */
function allSteps(level: number): Script {
  const script = new Script();
  script.write({ hardState: { term: 1, votedFor: 'a/1' } });
  for (let round = 0; round < 4; round += 1) {
    script.write({ entries: entriesAfter(script.last, 6, { bytes: 3_000 }) });
    if (round === 0) script.raiseLevel(level);
  }
  const other = entriesAfter(script.at(20), 4, { term: 2 });
  script.write({ truncateFrom: 22 });
  script.write({ hardState: { term: 2, votedFor: 'b/1' }, truncateFrom: 21, entries: other });
  script.checkpoint(script.at(18), { a: 'x'.repeat(40_000), b: 'y'.repeat(40_000) });
  script.write({ base: script.at(15) });
  script.write({ entries: entriesAfter(script.last, 2, { bytes: 40_000, term: 2 }) });
  script.checkpoint(script.at(24), { b: 'z', c: '3' });
  script.write({ hardState: { term: 3, votedFor: undefined } });
  const [position = start] = entriesAfter({ index: 99, term: 3, chain: 7 }, 1);
  script.install(position, { d: '1'.repeat(9_000), e: '2'.repeat(9_000), f: '3' });
  script.write({ entries: entriesAfter(position, 3, { term: 3 }) });
  script.write({ hardState: { term: 4, votedFor: 'a/1' } });
  return script;
}

/** Kills a process in the given step, and checks the directory that it leaves. */
async function checkAfterKill(script: Script, kill: Kill): Promise<Verdict & { readonly isKilled: boolean }> {
  const dataDir = join(copiesRoot, `holdfast-killed-${process.pid}-${kill.step}-${kill.turns}`);
  try {
    const { acknowledged, error, isKilled } = await runSteps(
      dataDir,
      script.lines(kill),
      `export WRITER=${kill.writer}`,
    );
    if (error !== undefined) return { kind: 'violation', what: error, isKilled };
    const image = imageOf(dataDir);
    return { ...(await checkDirectory(image, { image, expected: script.expectedAfter(acknowledged) })), isKilled };
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
}

/**
 * The number of event loop turns in a step depends on the disk. If the process finished the step before it was killed,
 * its directory is checked, too, and another process is killed earlier. In the first turn, the kill always comes in
 * time.
 */
async function killAndCheck(script: Script, kill: Kill) {
  const found: (Verdict & { readonly isKilled: boolean; readonly kill: unknown })[] = [];
  for (let { turns } = kill; ; turns = Math.floor(turns / 4)) {
    const verdict = await checkAfterKill(script, { ...kill, turns });
    found.push({ ...verdict, kill: { ...kill, turns } });
    if (verdict.isKilled || turns === 0) return found;
  }
}

test.for([
  [2, 'pool'],
  [3, 'pool'],
  [3, 'threads'],
] as const)(
  'a process of level %i with %s that is killed in any step leaves all acknowledged data, and nothing else (S37, S64, S80, S100)',
  {
    timeout: 60_000 + kills * 1_000,
  },
  async ([level, writer]) => {
    const script = allSteps(level);
    // The first two steps create the directory. Another test covers the blank node that they may leave.
    const killPoints = Array.from({ length: kills }, (_, kill) => ({
      step: 2 + (kill % (script.length - 2)),
      turns: (kill * 37) % 223,
      writer,
    })).values();
    const found: (Verdict & { readonly isKilled: boolean; readonly kill: unknown })[] = [];
    const worker = async (): Promise<void> => {
      for (const kill of killPoints) found.push(...(await killAndCheck(script, kill)));
    };

    await Promise.all([worker(), worker()]);

    expect(found.filter(({ kind }) => kind !== 'whole')).toEqual([]);
    expect(found.filter(({ isKilled }) => isKilled)).toHaveLength(kills);
  },
);
