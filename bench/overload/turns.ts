import type { Subject } from '../subjects/subject.ts';
import { attempt } from '../suite.ts';
import { rotated } from '../turns.ts';
import type { OverloadRun } from './settings.ts';

/** Calls `work` for each subject in each round. Another subject begins in each round, and a failure ends only its turn. */
export async function takeTurns(
  run: OverloadRun,
  what: string,
  work: (subject: Subject, round: number) => Promise<void>,
): Promise<void> {
  const { rounds } = run.settings;
  for (let round = 0; round < rounds; round += 1) {
    for (const subject of rotated(run.subjects, round)) {
      run.say(`round ${round + 1} of ${rounds}: ${what}, ${subject.name}`);
      await attempt(run, `${what}, ${subject.name}`, () => work(subject, round), subject.name);
    }
  }
}

/** The run without other services. */
export const onlyHoldfast = (run: OverloadRun): OverloadRun => ({
  ...run,
  subjects: run.subjects.filter(({ root }) => root !== undefined),
});
