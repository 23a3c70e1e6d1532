import { describe, expect, it } from 'vitest';
import { type QueryOutcome, wholeEntry } from '../../../src/gateway/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, readyCluster } from '../client.ts';

const yearMs = 365 * 86_400_000;

/** The answer of a node to a query, as it is sent to a client. */
const answerTo = (
  cluster: SimulatedCluster,
  nodeId: string,
  query: Parameters<ReturnType<SimulatedCluster['runtime']>['query']>[0],
): string => {
  let outcome: QueryOutcome | undefined;
  cluster.runtime(nodeId).query(query, (answered) => {
    outcome = answered;
  });
  cluster.time.until(() => outcome !== undefined, 5_000, 'the question is answered');
  return JSON.stringify(outcome);
};

/** All times in a text that are not in the current year. */
const wrongTimes = (text: string, present: number): readonly string[] =>
  (text.match(/\b1\d{12}\b/g) ?? []).filter((time) => Math.abs(Number(time) - present) > yearMs / 2);

describe('a leader whose clock is briefly a year ahead', () => {
  it('leaves no wrong timestamp on holders, sessions or events', () => {
    const { cluster, leader, followers } = readyCluster();
    const client = openOn(cluster, followers[0], 1);
    cluster.clock(leader).stepWall(yearMs);
    grantedTo(cluster, client, 'while it was ahead');
    cluster.clock(leader).stepWall(-yearMs);
    grantedTo(cluster, client, 'later');
    openOn(cluster, leader, 2);
    const consistency = 'linearizable';

    const shown = [leader, ...followers].map((nodeId) => [
      answerTo(cluster, nodeId, { kind: 'list', prefix: '', limit: 10, after: undefined, consistency }),
      answerTo(cluster, nodeId, { kind: 'inspect', name: 'later', consistency }),
      answerTo(cluster, nodeId, { kind: 'sessions', consistency }),
      answerTo(cluster, nodeId, { kind: 'events', prefix: '', after: { index: 0, place: wholeEntry } }),
    ]);

    const present = cluster.clock(leader).wall();
    expect(shown.flat().flatMap((text) => wrongTimes(text, present))).toEqual([]);
    expect(shown.flat().every((text) => /\b1\d{12}\b/.test(text))).toBe(true);
  });
});
