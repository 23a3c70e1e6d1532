import type { RunResult } from './run-result.ts';

/** The minimum for each minute of a run. */
const perMinute = {
  acquires: 1_000,
  contended: 200,
  handOvers: 100,
  faults: 6,
  entries: 1_000,
  states: 10,
  blocks: 3,
  partitionMoves: 4,
  flights: 40,
  sharedResults: 100,
} as const;

/** A shorter run need not have all kinds of faults. */
const allKindsFrom = 0.5;

const unknownPartMax = 0.2;

/** Outcomes that must occur in each run of at least half a minute. */
export const kindClasses: readonly string[] = [
  'acquire r granted',
  'acquire u granted',
  'upgrade granted',
  'upgrade held',
  'downgrade to u done',
  'downgrade to r done',
  'acquire s granted',
  'setLimit done',
  'acquireAll granted',
  'tryAcquireAll held',
  're-entry granted',
  'acquire w of an owner deadlock',
];

/** Describes each minimum that the run did not reach. */
export function missedGates({
  tally,
  faults,
  kinds,
  journals,
  sharedWork,
  nodes,
  threads,
  minutes,
  count,
  verdict,
  outcomes,
  gates,
}: RunResult): readonly string[] {
  const wanted = (rate: number): number => Math.floor(rate * minutes * gates);
  const counts = [
    { what: 'completed acquires', came: tally.acquires, least: wanted(perMinute.acquires) },
    { what: 'contended acquires', came: tally.contended, least: wanted(perMinute.contended) },
    { what: 'hand-overs', came: tally.handOvers, least: wanted(perMinute.handOvers) },
    {
      what: 'moves of partitions',
      came: sharedWork.partitionMoves,
      least: kinds.includes('kill') ? wanted(perMinute.partitionMoves) : 0,
    },
    { what: 'runs of single flights', came: sharedWork.flights, least: wanted(perMinute.flights) },
    { what: 'results of other callers', came: sharedWork.sharedResults, least: wanted(perMinute.sharedResults) },
    { what: 'entries that two nodes applied', came: journals.entries, least: wanted(perMinute.entries) },
    { what: 'states of the table that two nodes had', came: journals.states, least: wanted(perMinute.states) },
    { what: 'blocks of an event loop', came: tally.blocks, least: threads === 0 ? 0 : wanted(perMinute.blocks) },
    {
      what: 'faults with an effect',
      came: faults.acted,
      least: kinds.length === 0 ? 0 : (count ?? Math.max(1, wanted(perMinute.faults))),
    },
  ];
  const low = counts.flatMap(({ what, came, least }) =>
    came < least ? [`${came} ${what}, at least ${least} are needed`] : [],
  );
  const idle = minutes < allKindsFrom ? [] : kinds.filter((kind) => faults.of(kind).acted === 0);
  const unreached = minutes * gates < allKindsFrom ? [] : kindClasses.filter((words) => !(words in outcomes));
  const unknown = tally.unknown > unknownPartMax * tally.operations;
  return [
    // The checker must have finished, too.
    ...(verdict === 'unknown' ? ['the checker found no verdict within its budget'] : []),
    ...(journals.nodes < nodes ? [`${journals.nodes} of ${nodes} nodes wrote a journal`] : []),
    ...low,
    ...idle.map((kind) => `no fault of kind ${kind} had an effect`),
    ...unreached.map((words) => `this outcome did not occur: ${words}`),
    ...(unknown ? [`${tally.unknown} of ${tally.operations} operations have an unknown outcome`] : []),
  ];
}
