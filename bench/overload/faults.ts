import type { ArrivalReport } from '../load-generator/arrivals.ts';
import type { Answers } from '../load-generator/messages.ts';
import { figureText, textTable } from '../text-table.ts';
import type { Callers } from './cast.ts';
import type { OverloadPart, OverloadRun, Settings } from './settings.ts';
import { type Offer, Stage } from './stage.ts';
import { droppedPercent, errorsText, lossesText, meanOf, secondsUntilBack, steadySeconds } from './timeline.ts';
import { onlyHoldfast, takeTurns } from './turns.ts';

/** The second in which a fault begins. */
const onset = 3;

/** What disturbs a steady load. `settling`: the first seconds, in which queues only fill, so that they do not count. */
const faults = {
  stall: { seconds: 3, settling: 1 },
  spike: { seconds: 6, settling: 2 },
} as const;

/** As a multiple of the capacity. */
const spikeLoad = 2;

interface Mode {
  readonly name: string;
  readonly about: string;
  readonly fault: keyof typeof faults;
  readonly limit?: Offer['limit'];
  /** Other services have it too. */
  readonly isForAll?: boolean;
  callers(settings: Settings): readonly Callers[];
}

/** One run of a mode. */
interface Outcome extends ArrivalReport {
  readonly part: string;
  readonly title: string;
  readonly share: number;
  readonly capacity: number;
  readonly locks: Answers['audit'];
}

const few = ({ clients }: Settings): readonly Callers[] => [{ kind: 'clients', count: clients }];

const embedded =
  (thread: boolean): Mode['callers'] =>
  ({ places }) =>
    places.map((place) => ({ kind: 'embedded', place, thread }));

const modes: readonly Mode[] = [
  {
    name: 'stall',
    about: 'all nodes are frozen for 3 s, under a few clients',
    fault: 'stall',
    isForAll: true,
    callers: few,
  },
  {
    name: 'stall-many',
    about: 'the same under many clients',
    fault: 'stall',
    callers: ({ manyClients }) => [{ kind: 'clients', count: manyClients }],
  },
  {
    name: 'stall-embedded',
    about: 'the same with callers in the processes of the nodes',
    fault: 'stall',
    callers: embedded(false),
  },
  {
    name: 'stall-thread',
    about: 'stall-embedded with a thread for each node',
    fault: 'stall',
    callers: embedded(true),
  },
  {
    name: 'stall-signal',
    about: 'stall with signals in place of timeouts',
    fault: 'stall',
    limit: 'signal',
    callers: few,
  },
  { name: 'spike', about: 'twice the capacity arrives for 6 s', fault: 'spike', isForAll: true, callers: few },
];

/** A steady load with one fault. Each run has a row of its own, because a median would hide one that never recovers. */
export const faultParts: readonly OverloadPart[] = modes.map((mode) => ({
  name: mode.name,
  about: mode.about,
  measure: (run) => measure(mode.isForAll === true ? run : onlyHoldfast(run), mode),
}));

async function measure(run: OverloadRun, mode: Mode): Promise<void> {
  const outcomes: Outcome[] = [];
  for (const callers of mode.callers(run.settings)) {
    for (const share of run.settings.shares) {
      const point = `${callers.kind === 'embedded' ? `${callers.place}, ` : ''}${share} x`;
      await takeTurns(run, `${mode.name}, ${point}`, async (subject, round) => {
        const measured = await Stage.with(run, subject, callers, async (stage) => ({
          ...(await stage.offer(offerOf(mode, share, run.settings))),
          capacity: stage.capacity,
          locks: await stage.audit(),
        }));
        const outcome = { part: mode.name, title: `${subject.name}, ${point}, round ${round + 1}`, share, ...measured };
        run.journal.write({ line: 'record', record: outcome });
        run.say(`  successes in % of the capacity: ${percents(outcome, 'succeeded').join(' ')}`);
        outcomes.push(outcome);
      });
    }
  }
  if (outcomes.length === 0) return;
  run.print(summaryTable(mode, outcomes));
  run.print(secondsTable(mode, outcomes));
}

function offerOf({ fault, limit = 'timeout' }: Mode, share: number, { afterSeconds }: Settings): Offer {
  const until = onset + faults[fault].seconds;
  const loads = Array.from({ length: until + afterSeconds }, (_, second) =>
    fault === 'spike' && second >= onset && second < until ? spikeLoad : share,
  );
  return { loads, limit, frozen: fault === 'stall' ? { from: onset, until } : undefined };
}

function summaryTable({ name, fault }: Mode, outcomes: readonly Outcome[]): string {
  const { seconds, settling } = faults[fault];
  const end = onset + seconds;
  const rows = outcomes.map((outcome) => {
    const { title, capacity, share, offered, succeeded, locks, errors } = outcome;
    const percent = (counts: readonly number[], from: number, until?: number): string =>
      figureText(Math.round((100 * meanOf(counts, from, until)) / capacity));
    const both = (from: number, until?: number): string =>
      `${percent(succeeded, from, until)} of ${percent(offered, from, until)}`;
    const back = secondsUntilBack(succeeded, end, share * capacity);
    return [
      title,
      figureText(Math.round(capacity)),
      both(1, onset),
      both(onset + settling, end),
      both(end),
      back === undefined ? `> ${succeeded.length - end - steadySeconds}` : `${back}`,
      droppedPercent(outcome).toFixed(1),
      lossesText(locks),
      errorsText(errors),
    ];
  });
  const phases = ['before', 'meanwhile', 'afterwards'].map((phase) => `${phase} [%]`);
  return textTable([name, 'capacity [/s]', ...phases, 'back after [s]', 'dropped [%]', 'locks lost', 'errors'], rows);
}

function secondsTable({ name, fault }: Mode, outcomes: readonly Outcome[]): string {
  const end = onset + faults[fault].seconds;
  const seconds = (outcomes[0]?.offered ?? []).map((_, at) => (at >= onset && at < end ? `${at}*` : `${at}`));
  const rows = outcomes.flatMap((outcome) =>
    (['offered', 'succeeded'] as const).map((list) => [`${outcome.title}: ${list}`, ...percents(outcome, list)]),
  );
  return textTable([`${name}, % of the capacity in each second`, ...seconds], rows);
}

const percents = (outcome: Outcome, list: 'offered' | 'succeeded'): readonly string[] =>
  outcome[list].map((count) => `${Math.round((100 * count) / outcome.capacity)}`);
