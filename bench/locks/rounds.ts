import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { load1m } from '../journal.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import type { Run } from '../suite.ts';
import { warmUp } from '../warm-up.ts';
import type { Workload } from '../workloads/round.ts';
import type { LoadSettings } from '../workloads/settings.ts';

/** What to run in each round. */
export interface Plan {
  readonly subjects: readonly Subject[];
  readonly workloads: readonly Workload[];
  readonly settings: LoadSettings;
}

interface Contender {
  readonly subject: Subject;
  readonly deployment: Deployment;
}

/**
 * All rounds of all workloads. The subjects take turns within each workload, and another one begins in each round: what
 * drifts meanwhile hits all alike.
 */
export async function runRounds(run: Run, plan: Plan): Promise<void> {
  const contenders: Contender[] = [];
  try {
    for (const subject of plan.subjects) await enter(run, plan, subject, contenders);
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
async function unlessOther({ journal, say }: Run, subject: Subject, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (subject.missing === undefined) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    journal.write({ line: 'skipped', subject: subject.name, reason });
    say(`${subject.name} skipped: ${reason}`);
  }
}

async function runRound(run: Run, plan: Plan, round: number, contenders: readonly Contender[]): Promise<void> {
  const { figures, folder, say } = run;
  const { workloads, settings } = plan;
  for (const workload of workloads) {
    for (const { subject, deployment } of rotated(contenders, round)) {
      say(`round ${round + 1} of ${settings.rounds}: ${workload.name}, ${subject.name} (load ${load1m()})`);
      await unlessOther(run, subject, () =>
        workload.run({ subject, deployment, settings, figures, round, folder, say }),
      );
    }
  }
}

export const rotated = <T>(list: readonly T[], by: number): readonly T[] => [
  ...list.slice(by % list.length),
  ...list.slice(0, by % list.length),
];
