import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { testSeed } from '../../seed.ts';
import { type Command, mixedScenarios } from '../commands.ts';
import { checkHistory, describeVerdict } from '../index.ts';
import { noBug, type PlantedBug } from '../planted-bugs.ts';
import { RecordedSimulation } from '../recorded-simulation.ts';
import { outcomeOf, runs } from '../runs.ts';

const usualRuns = 40;

/** The rarest outcomes occur only a few times, so one of them may be missing by chance. Then more rounds follow. */
const roundsMax = Math.ceil(640 / runs(usualRuns));

/** Outcomes that must occur in the runs. */
const classes: readonly string[] = [
  'acquire r granted',
  'acquire u granted',
  'acquire w granted',
  'acquire s granted',
  'acquire w of an owner granted',
  'acquire w of an owner deadlock',
  'acquire s wrong-limit',
  'acquireAll granted',
  'acquireAll cancelled',
  'acquireAll unknown',
  'acquireAll of an owner granted',
  'acquireAll of an owner deadlock',
  'tryAcquireAll granted',
  'tryAcquireAll held',
  'downgrade to u done',
  'downgrade to r done',
  'upgrade granted',
  'upgrade held',
  'upgrade cancelled',
  'upgrade unknown',
  're-entry granted',
  'setLimit done',
];

const acquire = { kind: 'acquire', waits: true, limitMs: undefined } as const;
const [upgradeable, write] = [1, 2];

/** Sequences that the usual number of random runs can miss. */
const rareSequences: Readonly<Record<string, readonly Command[]>> = {
  'an upgradeable read is requested after a downgrade to one': [
    { ...acquire, node: 0, lock: 1, how: write },
    { kind: 'downgrade', node: 0, which: 0, to: 'U' },
    { ...acquire, node: 1, lock: 1, how: upgradeable },
  ],
  'two owners wait for each other': [
    { ...acquire, node: 0, lock: 0, owner: 0 },
    { ...acquire, node: 0, lock: 3, owner: 1 },
    { ...acquire, node: 0, lock: 0, owner: 1 },
    { ...acquire, node: 0, lock: 3, owner: 0 },
  ],
};

/** Bugs of a cluster that does not check a rule of these locks. */
const plantedBugs: Readonly<Record<string, () => PlantedBug>> = {
  'an upgrade is granted while readers hold': () => ({
    ...noBug,
    changeAnswer: grantWaiting(({ kind }) => kind === 'upgrade'),
  }),
  'an upgrade keeps its token': () => ({
    ...noBug,
    changeAnswer: (request, answer) =>
      request.kind === 'upgrade' && answer.kind === 'granted' ? { ...answer, token: request.token } : answer,
  }),
  'a downgrade is confirmed and never carried out': () => ({
    ...noBug,
    answerLocally: (request) => (request.kind === 'downgrade' ? { kind: 'downgraded' } : undefined),
  }),
  'several locks are granted although one of them is held': () => ({
    ...noBug,
    changeAnswer: grantWaiting((request) => request.kind === 'acquire-all' && request.parts.length > 1),
  }),
  'a waiting owner gets a false deadlock error': () => ({
    ...noBug,
    changeAnswer: (request, answer) =>
      request.kind === 'acquire-all' && request.owner !== undefined && answer.kind === 'queued'
        ? { kind: 'deadlock', cycle: [{ owner: request.owner, lock: request.parts[0]?.name ?? '' }] }
        : answer,
  }),
  'a changed limit is confirmed and never set': () => ({
    ...noBug,
    answerLocally: (request) => (request.kind === 'limit' ? { kind: 'limit-changed' } : undefined),
  }),
};

/** Tells waiting clients that their requests were granted. */
function grantWaiting(
  isMeant: (request: Parameters<PlantedBug['changeAnswer']>[0]) => boolean,
): PlantedBug['changeAnswer'] {
  let token = 1_000_000;
  return (request, answer) => {
    if (!isMeant(request) || answer.kind !== 'queued') return answer;
    token += 10;
    return { kind: 'granted', token, grantedAt: 0 };
  };
}

describe('conversions, several locks, owners and limits of whole nodes under random commands and faults', () => {
  it('have only linearizable histories, and reach every class of outcomes', { timeout: 3_600_000 }, async () => {
    const outcomes = new Map<string, number>();
    const plays = fc.property(mixedScenarios, (scenario) => {
      const verdict = checkHistory(new RecordedSimulation(scenario).run(), { gates: { recovery: scenario.nodes } });

      for (const [words, times] of Object.entries(verdict.counts.outcomes)) {
        outcomes.set(words, (outcomes.get(words) ?? 0) + times);
      }
      expect(verdict.passed, describeVerdict(verdict)).toBe(true);
    });
    const missing = (): readonly string[] => classes.filter((each) => !outcomes.has(each));
    for (let round = 0; round < roundsMax && missing().length > 0; round += 1) {
      await fc.assert(plays, { numRuns: runs(usualRuns), seed: testSeed + round });
    }

    const table = [...outcomes].sort(([a], [b]) => (a < b ? -1 : 1)).map(([words, times]) => `${times} ${words}`);
    if (process.env['HOLDFAST_TEST_COUNTS'] !== undefined) console.log(table.join('\n'));
    expect(missing(), table.join('\n')).toEqual([]);
  });

  it.each(Object.entries(rareSequences))('are linearizable when %s', (_, sequence) => {
    const commands = sequence.flatMap((command): Command[] => [command, { kind: 'pass', node: 0, ms: 500 }]);
    const scenario = {
      seed: testSeed,
      nodes: 3,
      linkMs: 1,
      ttlMs: 10_000,
      checkpoints: false,
      isMixed: true,
      commands,
    };

    const verdict = checkHistory(new RecordedSimulation(scenario).run(), { gates: { recovery: scenario.nodes } });

    expect(verdict.passed, describeVerdict(verdict)).toBe(true);
  });

  it.each(Object.entries(plantedBugs))('are rejected when %s', async (_, bug) => {
    const result = await outcomeOf(
      fc.property(
        mixedScenarios,
        (scenario) => checkHistory(new RecordedSimulation(scenario, bug()).runCommands()).verdict !== 'violation',
      ),
      { numRuns: 300, seed: 1, endOnFailure: true },
    );

    expect(result.failed).toBe(true);
  });
});
