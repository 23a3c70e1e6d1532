import { appendFileSync, closeSync, mkdirSync, openSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Check, Need, Settings } from './check.ts';
import { committedTree, hasUncommittedChanges, temporaryClone } from './checkout.ts';
import { runCommand } from './processes.ts';
import type { Result, Results } from './results.ts';

export interface Run {
  readonly tree: string;
  readonly results: Results;
  readonly settings: Settings;
  readonly interruption: AbortSignal;
}

/** Runs a check and records its result, unless it has passed, cannot run here, or is running elsewhere. */
export async function runCheck(check: Check, run: Run): Promise<void> {
  const { name } = check;
  const { results, settings } = run;
  using reservation = results.reserve(name);
  if (reservation === undefined) return;

  const unmet = async (needs: readonly Need[] = []): Promise<string[]> =>
    (await Promise.all(needs.map((need) => need(settings)))).filter((lack) => lack !== undefined);
  const earlier = results.get(name);
  const lacks = await unmet(check.wants);
  const minutes = check.isOpenEnded ? settings.minutes : undefined;
  if (hasPassed(earlier, minutes, lacks)) return;
  const missing = await unmet(check.needs);
  if (missing.length > 0) {
    // A skip must not hide a failure.
    if (earlier === undefined || earlier.kind === 'skipped') results.set(name, { kind: 'skipped', lacks: missing });
    return;
  }

  results.set(name, { kind: 'unfinished' });
  console.log(`${name} begins: ${results.logOf(name)}`);
  const startedAtMs = performance.now();
  const ending = await execute(check, run);
  // A tool can exit with 0 when it is told to stop.
  if (run.interruption.aborted) return;
  const seconds = Math.round((performance.now() - startedAtMs) / 1_000);
  if (ending !== 0) results.set(name, { kind: 'failed', seconds, reason: `ended with ${ending}` });
  else if (isCheckedOut(run.tree)) results.set(name, { kind: 'passed', seconds, lacks, minutes });
  else results.set(name, { kind: 'failed', seconds, reason: 'the checkout changed meanwhile' });
}

export const isCheckedOut = (tree: string): boolean => committedTree() === tree && !hasUncommittedChanges();

/** A pass counts unless this run would check more: for a longer time, or with tests that were skipped. */
const hasPassed = (earlier: Result | undefined, minutes: number | undefined, lacks: readonly string[]): boolean =>
  earlier?.kind === 'passed' &&
  (earlier.minutes ?? 0) >= (minutes ?? 0) &&
  earlier.lacks.every((lack) => lacks.includes(lack));

async function execute(check: Check, { results, settings, interruption }: Run): Promise<number | string> {
  const progress = resolve(results.folder, check.name);
  mkdirSync(progress, { recursive: true });
  // The caller's own variables could narrow a test.
  const inherited = Object.entries(process.env).filter(([name]) => !/^HOLDFAST_(TEST|SWARM|STORAGE)_/.test(name));
  const env = {
    ...Object.fromEntries(inherited),
    ...check.variables,
    NO_COLOR: '1',
    CHECK_MINUTES: String(settings.minutes),
    CHECK_CONTEXT: settings.context ?? '',
    CHECK_FUZZ_NODE: settings.fuzzNode,
    CHECK_PROGRESS: progress,
  };
  using clone = check.isInClone ? temporaryClone() : undefined;
  const log = openSync(results.logOf(check.name), 'a');
  using _log = { [Symbol.dispose]: () => closeSync(log) };
  appendFileSync(log, `== ${new Date().toISOString()} ${check.command}\n`);
  return await runCommand(check.command, { cwd: clone?.path, env, stdio: ['ignore', log, log] }, interruption);
}
