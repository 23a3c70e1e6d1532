import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { load1m } from '../journal.ts';
import { sum } from '../statistics.ts';
import { type Warming, warmUntilSteady } from '../steadiness.ts';
import { isInstalled } from '../subjects/choice.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import { attempt, type Run } from '../suite.ts';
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

/** The subjects that run and have not failed. */
type Field = Map<Deployment, Contender>;

/** Pairs at once in each process, until a subject is steady. */
const warmWorkers = 64;

/**
 * All rounds of all workloads. The subjects take turns within each workload, and another one begins in each round: what
 * drifts meanwhile hits all alike.
 */
export async function runRounds(run: Run, plan: Plan): Promise<void> {
  const { subjects, workloads, settings } = plan;
  const field: Field = new Map();
  const warmsInTurns = settings.steadyMs > 0 && workloads.some((workload) => 'contests' in workload);
  try {
    for (const subject of subjects.filter((each) => isInstalled(run, each))) {
      const contender = await start(run, subject);
      if (contender === undefined) continue;
      field.set(contender.deployment, contender);
      if (warmsInTurns) continue;
      run.say(`warming up ${subject.name}`);
      await unlessFailed(run, field, contender.deployment, `warm-up, ${subject.name}`, () =>
        warmUp(contender.deployment, settings.warmPairs),
      );
    }
    if (warmsInTurns) {
      run.say('warming up until steady');
      const warmings = [...field.values()].map((contender) => warmingOf(run, field, contender));
      await warmUntilSteady(run, warmings, settings);
    }
    for (let round = 0; round < settings.rounds; round += 1) await runRound(run, plan, round, field);
  } finally {
    for (const deployment of field.keys()) await deployment.close();
  }
}

async function start(run: Run, subject: Subject): Promise<Contender | undefined> {
  const place = join(run.folder, subject.name);
  await mkdir(place, { recursive: true });
  run.say(`starting ${subject.name}`);
  return await attemptAs(run, subject, `start, ${subject.name}`, async () => ({
    subject,
    deployment: await subject.start(place),
  }));
}

/** The failure of another service is recorded, and that of ours ends the run. */
const attemptAs = <T>(run: Run, subject: Subject, what: string, work: () => Promise<T>): Promise<T | undefined> =>
  subject.missing === undefined ? work() : attempt(run, what, work, subject.name);

/**
 * Does `work` unless the deployment has failed before. If it fails now, it is stopped for the rest of the run: its open
 * calls would otherwise disturb the turns of the others.
 */
async function unlessFailed<T>(
  run: Run,
  field: Field,
  deployment: Deployment,
  what: string,
  work: () => Promise<T>,
): Promise<T | undefined> {
  const contender = field.get(deployment);
  if (contender === undefined) return undefined;
  const done = await attemptAs(run, contender.subject, what, async () => ({ result: await work() }));
  if (done !== undefined) return done.result;
  field.delete(deployment);
  await deployment.close();
  return undefined;
}

/** All processes of a subject make pairs at once, so that each place gets warm. */
function warmingOf(run: Run, field: Field, { subject, deployment }: Contender): Warming {
  const { generators } = deployment;
  const loadFor: Warming['loadFor'] = (windowMs) =>
    unlessFailed(run, field, deployment, `warm-up, ${subject.name}`, async () => {
      const reports = await Promise.all(
        generators.map((generator, at) =>
          generator.ask('pairs', { warmMs: 0, windowMs, workers: warmWorkers, name: `warm/${at}` }),
        ),
      );
      checkFailures(reports);
      return {
        perSecond: sum(reports.map(({ perSecond }) => perSecond)),
        pairs: sum(reports.map(({ allPairs }) => allPairs)),
      };
    });
  return { name: subject.name, loadFor };
}

async function runRound(run: Run, { workloads, settings }: Plan, round: number, field: Field): Promise<void> {
  const { figures, folder, say } = run;
  const parts = workloads.map(({ name }) => name);
  const announce = (what: string): void => say(`round ${round + 1} of ${settings.rounds}: ${what} (load ${load1m()})`);
  for (const workload of workloads) {
    const rounds = [...field.values()].map((each): Round => ({ ...each, settings, figures, round, folder, say }));
    if ('contests' in workload) {
      for (const contest of workload.contests(rounds, settings, parts)) {
        const name = `${workload.name}, ${contest.name}`;
        announce(name);
        await runContest(run, field, { ...contest, name }, settings, round);
      }
      continue;
    }
    for (const each of rotated(rounds, round)) {
      const what = `${workload.name}, ${each.subject.name}`;
      announce(what);
      await unlessFailed(run, field, each.deployment, what, () => workload.run(each));
    }
  }
}

/** A deployment that fails has no sample of this contest. */
async function runContest(
  run: Run,
  field: Field,
  { name, stretch, rehearsalMs, entries }: Contest,
  settings: LoadSettings,
  round: number,
): Promise<void> {
  const { turns, ...length } = turnsOf(settings, stretch * settings.turnMs);
  const takeTurn = async (turn: number, work: (entry: Entry) => Promise<unknown>): Promise<void> => {
    for (const entry of orderIn(entries, turn)) {
      await unlessFailed(run, field, entry.deployment, `${name}, ${entry.subject.name}`, () => work(entry));
    }
  };
  const rehearsal = { warmMs: 0, windowMs: rehearsalMs ?? length.windowMs };
  if (round === 0) await takeTurn(0, (entry) => entry.rehearse(rehearsal));
  for (let turn = 0; turn < turns; turn += 1) await takeTurn(round * turns + turn, (entry) => entry.take(length));
  for (const entry of entries) if (field.has(entry.deployment)) entry.note();
}
