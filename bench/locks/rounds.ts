import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { load1m } from '../journal.ts';
import { sum } from '../statistics.ts';
import { type Warming, warmUntilSteady } from '../steadiness.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import type { Run } from '../suite.ts';
import { orderIn, rotated, turnsOf } from '../turns.ts';
import { warmUp } from '../warm-up.ts';
import type { Contest, Entry, TurnWorkload } from '../workloads/contest.ts';
import { checkFailures } from '../workloads/load.ts';
import type { Round, Workload } from '../workloads/round.ts';
import type { LoadSettings } from '../workloads/settings.ts';

/** What to run in each round. */
export interface Plan {
  readonly subjects: readonly Subject[];
  readonly workloads: readonly (Workload | TurnWorkload)[];
  readonly settings: LoadSettings;
}

interface Contender {
  readonly subject: Subject;
  readonly deployment: Deployment;
}

/** Pairs at once in each process, until a subject is steady. */
const warmWorkers = 64;

/**
 * All rounds of all workloads. The subjects take turns within each workload, and another one begins in each round: what
 * drifts meanwhile hits all alike.
 */
export async function runRounds(run: Run, plan: Plan): Promise<void> {
  const contenders: Contender[] = [];
  try {
    for (const subject of plan.subjects) await enter(run, plan, subject, contenders);
    const { steadyMs } = plan.settings;
    if (steadyMs > 0 && plan.workloads.some((workload) => 'contests' in workload)) {
      run.say('warming up until steady');
      const warmings = contenders.map((contender) => warmingOf(run, contender));
      await warmUntilSteady(run, warmings, steadyMs);
    }
    for (let round = 0; round < plan.settings.rounds; round += 1) await runRound(run, plan, round, contenders);
  } finally {
    for (const { deployment } of contenders) await deployment.close();
  }
}

async function enter(run: Run, { settings }: Plan, subject: Subject, contenders: Contender[]): Promise<void> {
  const place = join(run.folder, subject.name);
  await mkdir(place, { recursive: true });
  await unlessOther(run, subject, async () => {
    const reason = subject.missing?.();
    if (reason !== undefined) throw new Error(reason);
    run.say(`starting ${subject.name}`);
    const deployment = await subject.start(place);
    contenders.push({ subject, deployment });
    run.say(`warming up ${subject.name}`);
    await warmUp(deployment, settings.warmPairs);
  });
}

/** What another service cannot do is said and left out; what ours cannot do ends the run. */
async function unlessOther<T>({ journal, say }: Run, subject: Subject, work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if (subject.missing === undefined) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    journal.write({ line: 'skipped', subject: subject.name, reason });
    say(`${subject.name} skipped: ${reason}`);
    return undefined;
  }
}

/** All processes of a subject make pairs at once, so that each place gets warm. */
function warmingOf(run: Run, { subject, deployment }: Contender): Warming {
  const { generators } = deployment;
  const rateIn: Warming['rateIn'] = (windowMs) =>
    unlessOther(run, subject, async () => {
      const reports = await Promise.all(
        generators.map((generator, at) =>
          generator.ask('pairs', { warmMs: 0, windowMs, workers: warmWorkers, name: `warm/${at}` }),
        ),
      );
      checkFailures(reports);
      return sum(reports.map(({ perSecond }) => perSecond));
    });
  return { name: subject.name, rateIn };
}

async function runRound(run: Run, plan: Plan, round: number, contenders: readonly Contender[]): Promise<void> {
  const { figures, folder, say } = run;
  const { workloads, settings } = plan;
  const rounds = contenders.map((contender): Round => ({ ...contender, settings, figures, round, folder, say }));
  const announce = (what: string): void => say(`round ${round + 1} of ${settings.rounds}: ${what} (load ${load1m()})`);
  for (const workload of workloads) {
    if ('contests' in workload) {
      for (const contest of workload.contests(rounds, settings)) {
        announce(`${workload.name}, ${contest.name}`);
        await runContest(run, contest, settings, round);
      }
      continue;
    }
    for (const each of rotated(rounds, round)) {
      announce(`${workload.name}, ${each.subject.name}`);
      await unlessOther(run, each.subject, () => workload.run(each));
    }
  }
}

/** An entry that fails takes no further turn, and has no sample in this round. */
async function runContest(run: Run, contest: Contest, settings: LoadSettings, round: number): Promise<void> {
  const { turns, ...length } = turnsOf(settings, contest.stretch * settings.turnMs);
  const sound = new Set(contest.entries);
  const takeTurn = async (turn: number, work: (entry: Entry) => Promise<unknown>): Promise<void> => {
    for (const entry of orderIn(contest.entries, turn).filter((each) => sound.has(each))) {
      const isDone = await unlessOther(run, entry.subject, () => work(entry).then(() => true));
      if (isDone === undefined) sound.delete(entry);
    }
  };
  const rehearsal = { warmMs: 0, windowMs: length.windowMs / contest.stretch };
  if (round === 0) await takeTurn(0, (entry) => entry.rehearse(rehearsal));
  for (let turn = 0; turn < turns; turn += 1) await takeTurn(round * turns + turn, (entry) => entry.take(length));
  for (const entry of sound) entry.note();
}
