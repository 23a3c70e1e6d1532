import { describe, expect, it } from 'vitest';
import { tokenFloor } from '../../../src/commands/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, TestClient, three } from '../client.ts';
import { admit, fleetOf, founded, join, recorded, ttlMax } from '../founded-cluster.ts';
import { add, ask, force, membersOf, resize } from '../member-cluster.ts';

/** How long blank founders wait for members of a cluster that exists. */
const claimMs = 3_000;

const refused = (code: string, text: string) => ({ ok: false, failure: { code, text: expect.stringContaining(text) } });

describe('a cluster that was formed by founders', () => {
  it('grants nothing before the longest session of an earlier cluster has certainly ended, and then a higher token', () => {
    const cluster = founded(three);

    const token = grantedTo(cluster, openOn(cluster, 'a', 1, { isHome: false, ttlMs: ttlMax }), 'first');

    expect(cluster.time.now).toBeGreaterThan(claimMs + ttlMax);
    expect(token).toBeGreaterThan(tokenFloor(cluster.clock('a').wall() - ttlMax));
  });

  it('grants nothing before all founders have joined', () => {
    const cluster = new SimulatedCluster(three);
    cluster.founders = { nodeIds: three, ttlMax };
    cluster.startAll();
    cluster.time.until(() => cluster.runtime('a').status().clusterId !== undefined, 10_000, 'a cluster');
    cluster.kill('c');
    const client = new TestClient(cluster.runtime('a'), { nonce: 'a'.repeat(32), isHome: false, ttlMs: ttlMax });
    cluster.time.advance(10 * ttlMax);

    expect([cluster.leader() !== undefined, client.opening]).toEqual([true, undefined]);
    cluster.start('c');
    cluster.time.until(() => client.opening !== undefined, 20_000, 'an answer');
    expect(client.opening).toEqual({ ok: true, session: expect.any(Number) });
  });

  it('admits five voters and two standbys, and after that only founders', () => {
    const cluster = recorded(three);

    admit(cluster, 'd', 'e', 'f', 'g');
    cluster.time.advance(10_000);

    expect(membersOf(cluster)).toBe('(f) (g) a b c d e');
    expect(ask(cluster, join('h'))).toMatchObject(refused('LIMIT_EXCEEDED', 'all 7 members'));
    expect(ask(cluster, join('d'))).toEqual({ ok: true });
  });
});

describe('voters with other names than the founders', () => {
  it('are always fewer than a majority, whoever asks for a change', () => {
    const cluster = recorded(three);
    admit(cluster, 'd', 'e', 'f', 'g');
    cluster.time.advance(10_000);

    expect(ask(cluster, force('a'))).toEqual({ ok: true });
    expect(ask(cluster, force('b'))).toMatchObject(refused('INVALID_ARGUMENT', 'at most 1 of 3 voters'));
    expect(ask(cluster, resize(3))).toEqual({ ok: true });

    expect(membersOf(cluster)).toMatch(/^\(f\) \(g\) b c [de]$/);
    expect(ask(cluster, add('f', 'g'))).toMatchObject(refused('INVALID_ARGUMENT', 'start a missing founder'));
  });

  it('replace dead voters, but not a founder if the founders would lose their majority', () => {
    const cluster = recorded(three);
    admit(cluster, 'd', 'e', 'f', 'g');
    cluster.time.advance(10_000);

    for (const id of ['a', 'd']) cluster.kill(id);
    cluster.time.advance(90_000);

    // The vote of d has passed on. That of the founder a waits for its return.
    expect(membersOf(cluster)).toMatch(/^\(d\) \([fg]\) a b c e [fg]$/);
  });
});

describe('a founder that has lost its disk', () => {
  it('is replaced by its new disk at once, also one after the other', () => {
    const cluster = recorded(three);
    const client = openOn(cluster, 'a', 1, { isHome: false, ttlMs: ttlMax });
    const first = grantedTo(cluster, client, 'kept');
    const { clusterId } = cluster.runtime('a').status();

    for (const id of three) {
      cluster.kill(id);
      cluster.disks.get(id)?.wipe();
      cluster.start(id);
      cluster.time.until(() => cluster.runtime(id).isReady, 10_000, `${id} is a voter again`);
      cluster.time.advance(1_000);
    }

    expect(grantedTo(cluster, openOn(cluster, 'b', 2, { isHome: false, ttlMs: ttlMax }), 'next')).toBeGreaterThan(
      first,
    );
    expect(cluster.runtime('a').status().clusterId).toBe(clusterId);
  });

  it('forms a new cluster with the other founders only if all of them have lost their disks', () => {
    const cluster = recorded(three);
    const lost = cluster.runtime('a').status().clusterId;
    const last = grantedTo(cluster, openOn(cluster, 'a', 1, { isHome: false, ttlMs: ttlMax }), 'x');
    for (const id of three) cluster.kill(id);
    for (const id of ['a', 'b']) cluster.disks.get(id)?.wipe();
    cluster.startAll();
    cluster.time.advance(60_000);
    expect(three.map((id) => cluster.runtime(id).status().role)).not.toContain('leader');

    cluster.kill('c');
    cluster.disks.get('c')?.wipe();
    cluster.start('c');
    cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'a new cluster');

    expect(cluster.runtime('c').status().clusterId).not.toBe(lost);
    cluster.time.advance(ttlMax);
    expect(grantedTo(cluster, openOn(cluster, 'a', 2, { isHome: false, ttlMs: ttlMax }), 'x')).toBeGreaterThan(last);
  });
});

it('a member of a lost cluster stops when the founders have formed a new one, and says what to do', () => {
  const cluster = recorded(three);
  admit(cluster, 'd', 'e');
  cluster.time.advance(10_000);

  for (const id of three) {
    cluster.kill(id);
    cluster.disks.get(id)?.wipe();
  }
  cluster.startAll();
  cluster.time.until(() => cluster.failures('d').length + cluster.failures('e').length === 2, 90_000, 'd and e stop');

  expect(cluster.failures('d')).toEqual([
    { code: 'REMOVED', text: expect.stringContaining('start this node with an empty data directory') },
  ]);
  for (const id of ['d', 'e']) cluster.kill(id);
  expect(cluster.untilReady()).toMatch(/[abc]/);
});

it('a member of a lost cluster also stops if a blank founder has not heard from it for a while', () => {
  const cluster = fleetOf('d', 'e', 'f');
  for (const id of three) {
    cluster.kill(id);
    cluster.disks.get(id)?.wipe();
  }
  cluster.cut('a', 'f');
  cluster.startAll();
  cluster.time.advance(1_000);

  // The claim of d on a ends. Then f reaches a for the first time, and a goes on to dial only e and f.
  cluster.cut('a', 'd');
  cluster.time.advance(2 * claimMs);
  cluster.heal();
  cluster.cut('a', 'd');
  cluster.time.advance(1_000);
  cluster.heal();
  cluster.time.until(() => cluster.failures('d').length > 0, 90_000, 'd stops');

  expect(cluster.failures('d')).toMatchObject([{ code: 'REMOVED' }]);
});

it('a cluster keeps two standbys when a voter comes back that it has replaced', () => {
  const cluster = recorded(three);
  admit(cluster, 'd', 'e', 'f', 'g');
  const members = () => cluster.runtime(cluster.leader() ?? 'a').status().members;
  const votes = (nodeId: string): boolean => members().some(({ id, voter }) => id === nodeId && voter);
  cluster.time.until(() => votes('d') && votes('e'), 30_000, 'there are five voters');
  cluster.kill('d');
  cluster.time.advance(130_000);
  admit(cluster, 'h');

  cluster.start('d');
  cluster.time.advance(5_000);

  expect(members().map(({ voter }) => voter)).toEqual([true, true, true, true, true, false, false]);
});
