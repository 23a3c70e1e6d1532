import { describe, expect, it } from 'vitest';
import { ApplyTrace } from '../../../src/node/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { checkJournals } from '../../linearizability/index.ts';
import { grantedTo, openOn, three } from '../client.ts';
import { laggingFollower, untilCaughtUp } from '../forwarding/lagging-follower.ts';

/** The debug traces by node id, through all restarts. */
type Written = Map<string, string>;

const stateEvery = 4;

/** All nodes of `cluster` that start after this write a trace to memory. */
function journalsOf(cluster: SimulatedCluster): Written {
  const written: Written = new Map();
  cluster.observerOf = (nodeId) =>
    new ApplyTrace(
      {
        append: (lines) => written.set(nodeId, (written.get(nodeId) ?? '') + lines),
        close: () => undefined,
      },
      stateEvery,
    );
  return written;
}

/** Three nodes that have granted locks under two leaders. Each of them was killed once. */
function eventful(): { readonly cluster: SimulatedCluster; readonly written: Written } {
  const cluster = new SimulatedCluster(three);
  const written = journalsOf(cluster);
  cluster.startAll();
  for (const [n, nodeId] of three.entries()) {
    const leader = cluster.untilReady();
    const client = openOn(cluster, leader, n + 1, { isHome: false });
    for (let lock = 0; lock < 10; lock += 1) grantedTo(cluster, client, `${nodeId}-${lock}`);
    cluster.kill(nodeId);
    cluster.time.advance(5_000);
    cluster.start(nodeId);
  }
  cluster.untilReady();
  for (const nodeId of three) untilCaughtUp(cluster, nodeId);
  return { cluster, written };
}

const linesOf = (text = ''): readonly Readonly<Record<string, unknown>>[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));

describe('the journals of a cluster', () => {
  it('agree, over kills and changes of leader', () => {
    const { cluster, written } = eventful();

    const { violations, compared, states } = checkJournals(written.values());

    expect(violations).toEqual([]);
    const last = Math.min(...three.map((id) => cluster.runtime(id).status().appliedIndex));
    expect(compared).toBeGreaterThanOrEqual(last);
    expect(states).toBeGreaterThanOrEqual(Math.floor(last / stateEvery));
  });

  it('record the votes and the leader of every term that had one', () => {
    const { cluster, written } = eventful();

    const lines = [...written.values()].flatMap(linesOf);

    const led = lines.filter(({ ev }) => ev === 'leader');
    const { term, leader } = cluster.runtime('a').status();
    expect(led).toContainEqual({ ev: 'leader', node: leader, term });
    expect(new Set(led.map((line) => line['term'])).size).toBe(led.length);
    for (const { node, term: of } of led) {
      const voters = lines.filter((line) => line['ev'] === 'vote' && line['term'] === of && line['for'] === node);
      expect(new Set(voters.map((line) => line['node'])).size, `term ${of}`).toBeGreaterThanOrEqual(2);
    }
  });

  it('agree over an installed snapshot', () => {
    const { cluster, lagging } = laggingFollower();
    const written = journalsOf(cluster);
    // The other nodes do not have these entries, so the trace of the new node is compared with that of its next run.
    cluster.kill(lagging);
    cluster.heal();
    cluster.start(lagging);
    untilCaughtUp(cluster, lagging);

    const lines = linesOf(written.get(lagging));

    expect(lines.map(({ ev }) => ev)).toContain('snapshot');
    expect(checkJournals(written.values()).violations).toEqual([]);
  });

  it.each([
    ['an entry', /("ev":"apply".*"hash":")./, 'other-bytes'],
    ['the table', /("ev":"apply".*"state":")./, 'other-state'],
    ['who leads', /("ev":"leader","node":")./, 'two-leaders'],
  ])('are rejected when two nodes differ in %s', (_what, place, rule) => {
    const { written } = eventful();
    const [text = ''] = [...written.values()].filter((each) => place.test(each));
    const others = [...written.values()].filter((each) => each !== text);

    // A copy of the trace, so that the original can be compared with something.
    const planted = text.replace(place, '$1!');

    expect(checkJournals([...others, text]).violations).toEqual([]);
    expect(checkJournals([...others, text, planted]).violations.map((violation) => violation.rule)).toContain(rule);
  });
});

describe('a journal', () => {
  it('records a vote that the previous process had no time to record', () => {
    const { cluster, written } = eventful();
    const vote = linesOf(written.get('a')).findLast(({ ev }) => ev === 'vote');
    written.clear();

    cluster.kill('a');
    cluster.start('a');
    cluster.time.advance(10);

    expect(linesOf(written.get('a'))[0]).toEqual(vote);
  });

  it('records no vote before it is durable', () => {
    const cluster = new SimulatedCluster(three);
    const written = journalsOf(cluster);
    cluster.startAll();
    const leader = cluster.untilReady();
    const [follower = ''] = cluster.followers();
    const votes = (): number => linesOf(written.get(follower)).filter(({ ev }) => ev === 'vote').length;
    const before = votes();

    cluster.diskMs.set(follower, 60_000);
    cluster.kill(leader);
    cluster.time.advance(20_000);

    expect(cluster.runtime(follower).status().term).toBeGreaterThan(1);
    expect(votes()).toBe(before);
    cluster.time.advance(120_000);
    expect(votes()).toBeGreaterThan(before);
  });
});
