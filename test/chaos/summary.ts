import { faultKinds } from './faults/fault.ts';
import { kindClasses, missedGates } from './gates.ts';
import type { JournalCounts } from './node-journals.ts';
import type { RunResult } from './run-result.ts';
import type { SharedWorkCounts } from './shared-work-checker.ts';

/** The output of `--json`. */
export interface Summary {
  readonly ok: boolean;
  readonly verdict: string;
  readonly seed: number;
  readonly nodes: number;
  readonly threads: number;
  readonly seconds: number;
  readonly operations: number;
  readonly acquires: number;
  readonly contended: number;
  readonly handOvers: number;
  readonly refused: number;
  readonly failed: number;
  readonly unknown: number;
  readonly losses: number;
  readonly leases: number;
  readonly extendedLeases: number;
  readonly extendedHolds: number;
  readonly disconnectedWaiters: number;
  readonly passedOverWaiters: number;
  readonly returnedWaiters: number;
  readonly staleWrites: number;
  readonly survivors: number;
  readonly blocks: number;
  readonly longBlocks: number;
  readonly keptThroughLongBlocks: number;
  readonly locks: number;
  /** How often each outcome occurred, for example `upgrade granted`. */
  readonly outcomes: Readonly<Record<string, number>>;
  readonly journals: JournalCounts;
  readonly sharedWork: SharedWorkCounts;
  /** The number of faults with an effect. */
  readonly faults: Readonly<Record<string, number>>;
  readonly shapes: Readonly<Record<string, { readonly tried: number; readonly acted: number }>>;
  readonly problems: readonly string[];
  readonly missedGates: readonly string[];
  readonly history: string;
  /** Undefined if the folder was removed. */
  readonly folder?: string | undefined;
}

export function summaryOf(result: RunResult): Summary {
  const { tally, faults, seed, nodes, threads, locks, journals, verdict, outcomes, folder } = result;
  const missed = missedGates(result);
  const problems = result.problems.map(({ kind, text }) => `${kind}: ${text}`);
  return {
    ok: problems.length === 0 && missed.length === 0,
    verdict,
    seed,
    nodes,
    threads,
    locks,
    outcomes,
    journals,
    sharedWork: result.sharedWork,
    folder,
    problems,
    seconds: Math.round(result.seconds),
    ...tally,
    faults: Object.fromEntries(faultKinds.map((kind) => [kind, faults.of(kind).acted])),
    shapes: faults.shapes,
    missedGates: missed,
    history: result.historyPath,
  };
}

/** The output without `--json`. */
export function summaryText(summary: Summary): string {
  const { faults, shapes, journals } = summary;
  const rows: readonly (readonly [string, string])[] = [
    ['verdict', summary.verdict],
    ['operations', `${summary.operations} in ${summary.seconds} s on ${summary.locks} locks`],
    ['acquires', `${summary.acquires} granted, ${summary.contended} of them contended, ${summary.refused} refused`],
    ['hand-overs', `${summary.handOvers} to another process`],
    ['unknown', `${summary.unknown} outcomes; ${summary.failed} calls certainly had no effect`],
    ['losses', `${summary.losses} holds lost; ${summary.staleWrites} writes rejected because of an old token`],
    [
      'waiters',
      `${summary.disconnectedWaiters} seen disconnected, ${summary.passedOverWaiters} passed over, ${summary.returnedWaiters} back`,
    ],
    [
      'leases',
      `${summary.leases} taken, ${summary.extendedLeases} extensions; ${summary.extendedHolds} of other holds`,
    ],
    ...sharedWorkOf(summary.sharedWork),
    ...threadsOf(summary),
    ...survivorsOf(summary),
    ...kindsOf(summary.outcomes),
    [
      'journals',
      `${journals.entries} entries and ${journals.states} states of the table compared over ${journals.nodes} nodes`,
    ],
    [
      'faults',
      Object.entries(faults)
        .map(([kind, count]) => `${count} ${kind}`)
        .join(', '),
    ],
    ...Object.entries(shapes).map(([what, { tried, acted }]) => ['', `${acted} of ${tried}  ${what}`] as const),
    ['seed', `${summary.seed}`],
  ];
  const wrong = [...summary.problems, ...summary.missedGates.map((gate) => `too little: ${gate}`)];
  const kept = summary.folder === undefined ? [] : [`kept: ${summary.folder}, history ${summary.history}`];
  return [
    ...rows.map(([name, value]) => `  ${name.padEnd(12)}${value}`),
    ...wrong.map((line) => `  WRONG       ${line}`),
    ...kept.map((line) => `  ${line}`),
    summary.ok ? 'passed' : 'failed',
  ].join('\n');
}

const sharedWorkOf = (counts: SharedWorkCounts): readonly (readonly [string, string])[] => [
  ['partitions', `${counts.ownerships} ownerships, ${counts.partitionMoves} of them after a move`],
  ['flights', `${counts.flights} runs; ${counts.sharedResults} callers got the result of another`],
  ['their work', `${counts.failedRuns} runs threw, ${counts.supersededRuns} were superseded`],
  ['', `${counts.acceptedWrites} writes accepted, ${counts.rejectedWrites} rejected because of an old token`],
];

function threadsOf(summary: Summary): readonly (readonly [string, string])[] {
  const { threads, blocks, longBlocks, keptThroughLongBlocks: kept } = summary;
  const text = `${threads} processes; ${blocks} blocks under a lock, ${longBlocks} beyond the TTL, ${kept} of these kept it`;
  return threads === 0 ? [] : [['threads', text]];
}

const survivorsOf = ({ survivors }: Summary): readonly (readonly [string, string])[] =>
  survivors === 0 ? [] : [['witness', `${survivors} holds were still there after a power loss`]];

/** One row for each outcome that a run must have. */
const kindsOf = (outcomes: Summary['outcomes']): readonly (readonly [string, string])[] =>
  kindClasses.map((words, at) => [at === 0 ? 'kinds' : '', `${outcomes[words] ?? 0}  ${words}`]);
