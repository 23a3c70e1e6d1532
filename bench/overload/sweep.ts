import type { Subject } from '../subjects/subject.ts';
import { reportFor } from '../suite.ts';
import { textTable } from '../text-table.ts';
import type { OverloadPart, OverloadRun } from './settings.ts';
import { Stage } from './stage.ts';
import { sweepFigures } from './sweep-figures.ts';
import { droppedPercent, errorsText, lossesText, meanOf } from './timeline.ts';
import { takeTurns } from './turns.ts';

const { part } = sweepFigures;

const percentUnit = '% of the capacity';

export const sweep: OverloadPart = {
  name: part,
  about: 'successes under a rising load',
  measure: async (run) => {
    const rows: (readonly string[])[] = [];
    await takeTurns(run, part, (subject, round) =>
      Stage.with(run, subject, { kind: 'clients', count: run.settings.clients }, async (stage) => {
        reportFor(run, subject.name, part, 'closed loop')(sweepFigures.capacity, '/s', stage.capacity);
        for (const load of run.settings.loads.toSorted((a, b) => a - b)) {
          rows.push([`${subject.name}, ${load} x, round ${round + 1}`, ...(await step(run, subject, stage, load))]);
        }
      }),
    );
    run.print(textTable([`${part}, each step`, 'dropped [%]', 'backlog ended', 'locks lost so far', 'errors'], rows));
  },
};

/** Returns the cells of its row. */
async function step(run: OverloadRun, { name }: Subject, stage: Stage, load: number): Promise<readonly string[]> {
  const { stepSeconds } = run.settings;
  const { capacity } = stage;
  const arrivals = await stage.offer({ loads: Array.from({ length: stepSeconds }, () => load), limit: 'timeout' });
  const isDrained = await stage.drain();
  const locks = await stage.audit();
  run.journal.write({ line: 'record', record: { part, subject: name, load, capacity, ...arrivals, isDrained, locks } });
  const report = reportFor(run, name, part, `${load} x`);
  for (const list of ['offered', 'succeeded'] as const) {
    // In the first half, calls still succeed while a queue grows.
    report(sweepFigures[list], percentUnit, (100 * meanOf(arrivals[list], Math.floor(stepSeconds / 2))) / capacity);
  }
  return [
    droppedPercent(arrivals).toFixed(1),
    isDrained ? 'yes' : 'no',
    lossesText(locks),
    errorsText(arrivals.errors),
  ];
}
