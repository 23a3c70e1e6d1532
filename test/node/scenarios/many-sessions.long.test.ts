import { expect, it } from 'vitest';
import { listSessions } from '../../../src/api/queries/index.ts';
import type { Gateway, Query, QueryOutcome } from '../../../src/gateway/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { readyCluster, TestClient } from '../client.ts';

const sessionsCount = Number(process.env['HOLDFAST_TEST_SESSIONS'] ?? 11_000);
const perClient = 1_000;

/** A node lets a client open this many sessions at a time. */
const openingsMax = 16;

/** Opens the sessions of one client. Each sends a heartbeat every two seconds. */
function sessionsOf(cluster: SimulatedCluster, first: number): readonly TestClient[] {
  const { gateway, clock } = cluster.connect(`client-${first}`, 1, { pingIntervalMs: 1_000 });
  const sessions: TestClient[] = [];
  const openMore = (): void => {
    const isFree = sessions.at(-1)?.opening !== undefined || sessions.length === 0;
    for (let at = 0; isFree && at < openingsMax && sessions.length < perClient; at += 1) {
      const nonce = (first + sessions.length).toString(16).padStart(32, '0');
      sessions.push(new TestClient(gateway, { nonce, isHome: false }));
    }
    if (sessions.length < perClient) clock.after(20, openMore);
  };
  const beat = (counter: number): void => {
    for (const session of sessions) session.beat(counter);
    clock.after(2_000, () => beat(counter + 1));
  };
  openMore();
  clock.after(first % 1_999, () => beat(1));
  return sessions;
}

async function answerTo(cluster: SimulatedCluster, gateway: Gateway, query: Query) {
  let outcome: QueryOutcome | undefined;
  gateway.query(query, (answered) => {
    outcome = answered;
  });
  cluster.time.until(() => outcome !== undefined, 5_000, 'the answer');
  if (outcome?.ok !== true) throw new Error(outcome?.failure.text);
  return outcome;
}

it(`none of ${sessionsCount} sessions expires through a change of leader, and a client lists them all`, async () => {
  const { cluster, leader } = readyCluster();
  cluster.runtime(leader).administer({ kind: 'level' }, () => undefined);
  cluster.time.advance(500);
  const sessions = Array.from({ length: sessionsCount / perClient }, (_, at) =>
    sessionsOf(cluster, 1 + at * perClient),
  );
  const { gateway } = cluster.connect('reader');
  cluster.time.advance(5_000);

  cluster.kill(leader);
  cluster.time.advance(14_000);
  const list = await listSessions((query) => answerTo(cluster, gateway, query), gateway, 'linearizable');

  // The holder's own deadline passes if four heartbeats in a row are lost.
  const hasGap = ({ acknowledged }: TestClient) =>
    acknowledged.some((each, at) => each - (acknowledged[at - 1] ?? 1) > 4);
  const harmed = sessions
    .flat()
    .filter((each) => each.ended_ !== undefined || !each.acknowledged.includes(9) || hasGap(each));
  expect(harmed.length).toBe(0);
  expect(list.sessions.map(({ session }) => session).join()).toBe(
    Array.from({ length: sessionsCount }, (_, at) => at + 1).join(),
  );
});
