import { describe, expect, it } from 'vitest';
import type { Fact } from '../../src/commands/index.ts';
import { tokenFloor } from '../../src/commands/index.ts';
import { SimulatedCluster } from '../../src/testing/index.ts';
import { grantedTo, openOn, TestClient } from '../node/client.ts';
import { nonceOf } from '../table/table-harness.ts';
import { administer, factsOf, ids, pageOf, partsOf, sealedCluster } from './sealed-cluster.ts';

const counters: Fact = { kind: 'counters', tokens: 50, versions: 7, succeeds: [nonceOf(9)] };

const register = (name: string): Fact => ({ kind: 'register', name, value: `v-${name}`, version: 3, token: 20 });

const facts = [counters, register('a'), register('b')];

const opening = (cluster: SimulatedCluster, at: string): TestClient =>
  new TestClient(cluster.runtime(at), { nonce: nonceOf(77), isHome: false, ttlMs: 600_000 });

describe('a cluster whose nodes start with the sealed option', () => {
  it('opens no session until it is unsealed, whichever node leads', () => {
    const cluster = sealedCluster();
    const client = opening(cluster, cluster.followers()[0] ?? '');
    cluster.time.advance(10_000);
    const leader = cluster.leader() ?? '';
    cluster.kill(leader);
    cluster.time.advance(10_000);
    cluster.start(leader);
    cluster.untilReady();
    expect([client.opening, cluster.runtime('a').status().isSealed]).toEqual([undefined, true]);

    expect(administer(cluster, { kind: 'unseal' }, cluster.followers()[0])).toEqual({ ok: true });
    cluster.time.until(() => client.opening !== undefined, 5_000, 'the session opens');

    expect(client.opening?.ok).toBe(true);
  });

  it('is not formed before all of them have that option', () => {
    const cluster = new SimulatedCluster(ids);
    const logged: string[] = [];
    cluster.logged = (_node, text) => logged.push(text);
    for (const id of ids) {
      cluster.isSealed = id !== 'c';
      cluster.start(id);
    }
    cluster.time.advance(10_000);
    expect(ids.map((id) => cluster.runtime(id).status().role)).toEqual(['blank', 'blank', 'blank']);
    expect(logged.join('\n')).toContain('only one of them with --sealed');

    cluster.kill('c');
    cluster.isSealed = true;
    cluster.start('c');
    cluster.untilReady();
    cluster.time.advance(2_000);

    expect(cluster.runtime('c').status().isSealed).toBe(true);
  });

  it('is not sealed again when its nodes restart', () => {
    const cluster = sealedCluster();
    administer(cluster, { kind: 'unseal' });
    for (const id of ids) cluster.kill(id);
    for (const id of ids) cluster.start(id);

    const at = cluster.untilReady();

    expect(grantedTo(cluster, openOn(cluster, at, 1, { isHome: false }), 'x')).toBe(1);
  });

  it('grants nothing while a node runs an earlier version', () => {
    const cluster = new SimulatedCluster(ids);
    cluster.isSealed = true;
    // So the seal needs a higher level than sessions do.
    cluster.servedLevelOf = () => 1;
    cluster.levelsOf.set('c', { min: 1, max: 1 });
    cluster.startAll();
    cluster.untilReady();
    const client = opening(cluster, 'a');
    cluster.time.advance(20_000);

    expect(client.opening).toBeUndefined();
    expect(administer(cluster, partsOf(facts)[0] ?? { kind: 'unseal' })).toMatchObject({
      failure: { code: 'UPGRADE_PENDING' },
    });
  });
});

describe('a restore', () => {
  it('brings back what was backed up, with a change of leader between the parts', () => {
    const cluster = sealedCluster();
    for (const part of partsOf(facts)) {
      expect(administer(cluster, part)).toEqual({ ok: true });
      cluster.runtime(cluster.leader() ?? '').stop({ deadlineMs: 1_000 }, () => {});
      const stopped = cluster.leader() ?? '';
      cluster.time.advance(2_000);
      cluster.kill(stopped);
      cluster.start(stopped);
      cluster.untilReady();
    }
    administer(cluster, { kind: 'unseal' });
    const restored = factsOf(cluster);

    expect(restored).toMatchObject([{ succeeds: [nonceOf(9)] }, { value: 'v-a' }, { value: 'v-b' }]);
    const token = grantedTo(cluster, openOn(cluster, cluster.leader() ?? '', 1, { isHome: false }), 'x');
    expect(token).toBe(51);
  });

  it('starts tokens above the time-based floor, however old the backup is', () => {
    const cluster = new SimulatedCluster(ids);
    cluster.hasTimedTokens = true;
    cluster.startAll();
    cluster.untilReady();
    const floor = tokenFloor(cluster.clock('a').wall());
    for (const part of partsOf(facts)) administer(cluster, part);
    administer(cluster, { kind: 'unseal' });

    const [first] = factsOf(cluster);
    if (first?.kind !== 'counters') throw new Error('no counters');
    expect(Math.min(first.tokens, first.versions)).toBeGreaterThanOrEqual(floor);
  });

  it('ends a sticky hold when its maximum time has passed in the new cluster', () => {
    const cluster = sealedCluster();
    const options = { holdMsMax: 5_000, secret: nonceOf(4), sticky: true } as const;
    const hold: Fact = {
      kind: 'hold',
      name: 'x',
      token: 5,
      mode: 'X',
      permits: 1,
      limit: 0,
      owner: null,
      options,
      hasBegun: true,
    };
    for (const part of partsOf([counters, hold])) administer(cluster, part);
    administer(cluster, { kind: 'unseal' });
    const client = openOn(cluster, cluster.leader() ?? '', 1, { isHome: false, ttlMs: 60_000 });
    const sequence = client.acquire('x');
    cluster.time.advance(1_000);
    const early = client.answers.get(sequence)?.kind;
    cluster.time.advance(5_000);

    expect([early, client.answers.get(sequence)?.kind]).toEqual(['queued', 'granted']);
  });

  it('is refused by a cluster that has granted something, and by one that is open', () => {
    const used = new SimulatedCluster(ids);
    used.startAll();
    openOn(used, used.untilReady(), 1, { isHome: false });
    const unsealed = sealedCluster();
    administer(unsealed, { kind: 'unseal' });

    for (const cluster of [used, unsealed]) {
      const [first] = partsOf(facts);
      expect(administer(cluster, first ?? { kind: 'unseal' })).toMatchObject({
        ok: false,
        failure: { code: 'INVALID_ARGUMENT', text: expect.stringContaining('--sealed') },
      });
    }
  });

  it('that is incomplete keeps the cluster sealed; another one starts over', () => {
    const cluster = sealedCluster();
    const [first, second] = partsOf(facts);
    for (const part of [first, second]) administer(cluster, part ?? { kind: 'unseal' });
    expect(administer(cluster, { kind: 'unseal' })).toMatchObject({ failure: { code: 'NOT_READY' } });

    for (const part of partsOf([counters, register('c')], nonceOf(2))) administer(cluster, part);
    const [, , third] = partsOf(facts);

    expect(administer(cluster, third ?? { kind: 'unseal' })).toMatchObject({ failure: { code: 'NOT_READY' } });
    expect(administer(cluster, { kind: 'unseal' })).toEqual({ ok: true });
    expect(factsOf(cluster)).toMatchObject([{ kind: 'counters' }, { name: 'c' }]);
  });

  it('that contradicts itself is refused with the reason', () => {
    const cluster = sealedCluster();
    const outcomes = partsOf([counters, register('a'), register('a')]).map((part) => administer(cluster, part));

    expect(outcomes[2]).toMatchObject({
      failure: { code: 'INVALID_ARGUMENT', text: expect.stringContaining('"a" already') },
    });
  });
});

it.each(['linearizable', 'local'] as const)(
  'a %s read of a register fails from the start of a sealed cluster',
  (consistency) => {
    const cluster = new SimulatedCluster(ids);
    cluster.isSealed = true;
    cluster.startAll();
    const outcomes = new Set<string>();
    while (cluster.time.now < 5_000) {
      cluster.runtime('a').query({ kind: 'register', name: 'a', consistency }, (outcome) => {
        outcomes.add(outcome.ok ? 'answered' : outcome.failure.text);
      });
      cluster.time.advance(2);
    }

    expect(outcomes).not.toContain('answered');
    expect([...outcomes]).toContainEqual(expect.stringContaining('sealed'));
  },
);

it('a local backup is refused on a node that knows of no session yet', () => {
  const cluster = new SimulatedCluster(ids);
  cluster.startAll();
  const runtime = cluster.runtime(cluster.untilReady());

  expect(() => pageOf(cluster, runtime, { consistency: 'local' })).toThrow('does not know of any session yet');
  expect(pageOf(cluster, runtime)?.facts).toHaveLength(1);
});

describe('the pages of a backup', () => {
  it('show the table as of the first page, and expire', () => {
    const cluster = sealedCluster();
    const long = 'x'.repeat(4_000);
    const many = Array.from(
      { length: 100 },
      (_, at): Fact => ({ kind: 'register', name: `r${at}`, value: long, version: 3, token: 20 }),
    );
    const parts = partsOf([counters, ...many]);
    for (const part of parts) administer(cluster, part);
    administer(cluster, { kind: 'unseal' });
    const runtime = cluster.runtime(cluster.leader() ?? '');
    const first = pageOf(cluster, runtime, { consistency: 'local' });
    const from = first?.facts.length ?? 0;
    administer(cluster, { kind: 'tokens', above: 2 ** 50 });

    const second = pageOf(cluster, runtime, { from });

    expect([first?.hasMore, second?.hasMore, from + (second?.facts.length ?? 0)]).toEqual([true, false, 101]);
    expect(second?.index).toBe(first?.index);
    cluster.time.advance(31_000);
    expect(pageOf(cluster, runtime, { from })).toBeUndefined();
  });
});
