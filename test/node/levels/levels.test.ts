import { describe, expect, it } from 'vitest';
import { commandTuple, knownLevels, levelHold } from '../../../src/commands/index.ts';
import type { AdminOutcome, RaiseRequest } from '../../../src/gateway/index.ts';
import { SimulatedCluster, type SimulatedClusterOptions } from '../../../src/testing/index.ts';
import type { Store } from '../../../storage/index.ts';
import { grantedTo, openOn } from '../client.ts';
import { fallBehind, untilCaughtUp, upToDate } from '../forwarding/lagging-follower.ts';

const old = { min: 1, max: 1 };
const ids = ['a', 'b', 'c'] as const;
const tokens: RaiseRequest = { kind: 'tokens', above: 1_000 };

/**
 * No level is above that of sessions yet. So these nodes serve sessions from level 1 on, and level 2 stands for a future one.
 * Those in `oldIds` run an earlier version, which knows only level 1.
 */
function clusterOf(oldIds: readonly string[] = [], options: SimulatedClusterOptions = {}): SimulatedCluster {
  const cluster = new SimulatedCluster(ids, options);
  cluster.servedLevelOf = () => 1;
  for (const id of oldIds) cluster.levelsOf.set(id, old);
  cluster.startAll();
  cluster.untilReady();
  return cluster;
}

/** What the node `at` answers. */
function raised(cluster: SimulatedCluster, at: string, request: RaiseRequest = tokens): AdminOutcome {
  const outcomes: AdminOutcome[] = [];
  cluster.runtime(at).administer(request, (outcome) => outcomes.push(outcome));
  cluster.time.until(() => outcomes.length > 0, 20_000, 'an answer');
  cluster.time.advance(500);
  const [outcome] = outcomes;
  if (outcome === undefined) throw new Error('no answer');
  return outcome;
}

const levels = (cluster: SimulatedCluster): readonly unknown[] =>
  ids.map((id) => cluster.runtime(id).status().level ?? cluster.runtime(id).status().role);

const restart = (cluster: SimulatedCluster, id: string, range: typeof old | undefined): void => {
  cluster.kill(id);
  if (range === undefined) cluster.levelsOf.delete(id);
  else cluster.levelsOf.set(id, range);
  cluster.start(id);
  cluster.time.advance(5_000);
};

const nextToken = (cluster: SimulatedCluster): number => {
  const client = openOn(cluster, cluster.leader() ?? '', 1, { isHome: false, ttlMs: 600_000 });
  return grantedTo(cluster, client, 'next');
};

const pending = (text: string) => ({
  ok: false,
  failure: { code: 'UPGRADE_PENDING', text: expect.stringContaining(text) },
});

describe('a request that needs a new level', () => {
  it('raises the level of the cluster and is executed, whichever node is asked', () => {
    for (const place of ['leader', 'follower']) {
      const cluster = clusterOf();
      const at = place === 'leader' ? cluster.leader() : cluster.followers()[0];
      const before = levels(cluster);

      const outcome = raised(cluster, at ?? '');

      expect([outcome, before, levels(cluster)]).toEqual([{ ok: true }, [1, 1, 1], [2, 2, 2]]);
      expect(nextToken(cluster)).toBe(1_001);
    }
  });

  it('changes nothing if it was executed before, or if the tokens are higher', () => {
    const cluster = clusterOf();
    raised(cluster, 'a', { kind: 'tokens', above: 50 });
    const { commitIndex } = cluster.runtime('a').status();

    const outcomes = [50, 3].map((above) => raised(cluster, cluster.leader() ?? '', { kind: 'tokens', above }));

    expect(outcomes).toEqual([{ ok: true }, { ok: true }]);
    expect(cluster.runtime('a').status().commitIndex).toBe(commitIndex);
    expect(nextToken(cluster)).toBe(51);
  });

  it('is refused until all members are upgraded, and names those that run an earlier version', () => {
    const cluster = clusterOf(['c']);
    if (cluster.leader() === 'c') restart(cluster, 'c', old);
    const at = cluster.leader() ?? '';

    const refused = raised(cluster, at);
    const during = levels(cluster);
    restart(cluster, 'c', undefined);

    expect(refused).toMatchObject(pending('c runs an earlier version'));
    expect(during).toEqual([1, 1, 1]);
    expect(raised(cluster, cluster.leader() ?? '')).toEqual({ ok: true });
    expect(levels(cluster)).toEqual([2, 2, 2]);
  });

  it('does not count a member that has announced the level and is gone: it may come back with an earlier version', () => {
    const cluster = clusterOf();
    const [gone = ''] = cluster.followers();
    cluster.kill(gone);
    cluster.time.advance(100);

    const refused = raised(cluster, cluster.leader() ?? '');
    restart(cluster, gone, old);

    expect(refused).toMatchObject(pending(`${gone} is not connected`));
    expect(cluster.runtime(gone).isReady).toBe(true);
    expect(raised(cluster, cluster.leader() ?? '')).toMatchObject(pending(`${gone} runs an earlier version`));
  });
});

describe('a leader', () => {
  it('adds no command to the log that is above the level of the cluster, and drops nothing else with it', () => {
    const cluster = clusterOf(['c']);
    const leader = cluster.processes.get(cluster.leader() ?? '');
    const [from] = cluster.followers();
    const sender = cluster.processes.get(from ?? '')?.member ?? '';
    const open = { kind: 'open', nonce: 'd'.repeat(32), ttlMs: 60_000, home: undefined, label: 'beside' } as const;
    const tuples = [commandTuple({ kind: 'raise-tokens', above: 9 }), commandTuple(open)];

    leader?.handlers?.receive(sender, { kind: 'forward', isReply: false, body: ['commands', 1, tuples] });
    cluster.time.advance(1_000);

    expect(levels(cluster)).toEqual([1, 1, 1]);
    expect(nextToken(cluster)).toBe(1);
    expect(cluster.runtime('a').digest()?.digest).toBe(cluster.runtime('c').digest()?.digest);
    const sessions: unknown[] = [];
    cluster.runtime('a').query({ kind: 'sessions', consistency: 'local' }, (outcome) => sessions.push(outcome));
    cluster.time.advance(100);
    expect(JSON.stringify(sessions)).toContain('beside');
  });
});

describe('a follower', () => {
  it('forwards neither a request nor a disconnect that is above the level of the cluster', () => {
    const cluster = clusterOf();
    const at = cluster.followers()[0] ?? '';
    const [holder, waiter] = [openOn(cluster, at, 1), openOn(cluster, at, 2)];
    const token = grantedTo(cluster, holder, 'x');
    const runtime = cluster.runtime(at);
    runtime.submit({
      kind: 'acquire',
      session: waiter.session,
      sequence: 1,
      mark: 0,
      name: 'x',
      mode: 'X',
      waits: true,
    });
    cluster.time.advance(100);
    const sent: unknown[] = [];
    cluster.leaving = (from, _, packet) => void (from === at && packet.kind === 'forward' && sent.push(packet.body));

    runtime.submit({ kind: 'abandon', session: holder.session, sequence: 2, mark: 0, name: 'x', token });
    runtime.disconnected(waiter.session, waiter);
    cluster.time.advance(1_000);

    expect(JSON.stringify(sent)).not.toMatch(/commands|disconnects/);
  });
});

describe('a forwarded raise of the level', () => {
  it('is refused, because only the leader checks whether all members know the level', () => {
    const cluster = clusterOf(['c']);
    const leader = cluster.processes.get(cluster.leader() ?? '');
    const sender = cluster.processes.get(cluster.followers()[0] ?? '')?.member ?? '';
    const tuples = [commandTuple({ kind: 'raise-level', level: 2 })];

    leader?.handlers?.receive(sender, { kind: 'forward', isReply: false, body: ['commands', 1, tuples] });
    cluster.time.advance(1_000);

    expect(levels(cluster)).toEqual([1, 1, 1]);
  });
});

describe('a level that is pinned', () => {
  it('is raised only by an administrator, also under another leader', () => {
    const cluster = clusterOf();
    const client = openOn(cluster, cluster.followers()[0] ?? '', 1, { isHome: false, ttlMs: 600_000 });
    client.order({ kind: 'limit', name: levelHold.name, limit: levelHold.held });
    cluster.time.advance(500);
    cluster.kill(cluster.leader() ?? '');
    cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'a leader');
    for (const id of ids) if (!cluster.isAlive(id)) cluster.start(id);
    cluster.untilReady();

    const held = raised(cluster, cluster.leader() ?? '');
    const forced = raised(cluster, cluster.leader() ?? '', { kind: 'level' });

    expect([held, forced]).toMatchObject([pending('has frozen the level'), { ok: true }]);
    expect(levels(cluster)).toEqual(ids.map(() => knownLevels.max));
  });
});

describe('after the level was raised, a node of an earlier version', () => {
  it('stops at the raise if it has that in its log, and a crash came before the identity was written', () => {
    const cluster = clusterOf();
    raised(cluster, 'a');
    for (const id of ids) {
      cluster.kill(id);
      const disk = cluster.disks.get(id);
      const { image } = disk ?? {};
      if (image?.identity !== undefined) disk?.restore({ ...image, identity: { ...image.identity, level: undefined } });
    }
    cluster.levelsOf.set('c', old);

    cluster.startAll();
    cluster.time.advance(10_000);
    const stopped = cluster.runtime('c').status();
    const token = nextToken(cluster);
    restart(cluster, 'c', undefined);

    expect(stopped).toMatchObject({
      role: 'failed',
      reason: expect.stringMatching(/^NEWER_FORMAT: .*a log of feature level 2/),
    });
    expect([token, ...levels(cluster)]).toEqual([1_001, 2, 2, 2]);
  });

  it('refuses its data and leaves it as it is, and the others go on', () => {
    const cluster = clusterOf();
    raised(cluster, 'a');
    const [back = ''] = cluster.followers();

    restart(cluster, back, old);
    const refused = cluster.runtime(back).status();
    const token = nextToken(cluster);
    restart(cluster, back, undefined);

    expect(refused).toMatchObject({ role: 'failed', reason: expect.stringMatching(/^NEWER_FORMAT/) });
    expect(token).toBe(1_001);
    expect(levels(cluster)).toEqual([2, 2, 2]);
  });

  it('is refused by the others if its data knows nothing of the new level', () => {
    const cluster = clusterOf();
    const [back = ''] = cluster.followers();
    const disk = cluster.disks.get(back);
    const before = disk?.image;
    raised(cluster, cluster.leader() ?? '');
    cluster.kill(back);
    if (before !== undefined) disk?.restore({ ...before });
    const texts: string[] = [];
    cluster.logged = (_, text) => texts.push(text);

    restart(cluster, back, old);

    expect(cluster.runtime(back).status()).toMatchObject({ leader: undefined, level: 1 });
    expect(texts).toContainEqual(
      expect.stringMatching(`node ${back} supports only up to level 1: install a newer release`),
    );
  });
});

/** Writes down what is written to the disk while `identity` does not know the level of the rows. */
function tooEarly(cluster: SimulatedCluster, found: string[]): void {
  cluster.wrapStore = (nodeId, store): Store => {
    const check = (what: string): void => {
      const level = cluster.disks.get(nodeId)?.image.identity?.level ?? 1;
      if (level < 2) found.push(`${what} at ${nodeId}`);
    };
    return new Proxy(store, {
      get: (_, name) => {
        if (name === 'checkpoint') {
          return (...args: Parameters<Store['checkpoint']>) => {
            if (args[0].rows.some(({ key }) => key[0] === 'l'.charCodeAt(0))) check('a row');
            store.checkpoint(...args);
          };
        }
        if (name === 'write') {
          return (...args: Parameters<Store['write']>) => {
            if (args[0].install !== undefined) check('a snapshot');
            store.write(...args);
          };
        }
        const member: unknown = Reflect.get(store, name);
        return typeof member === 'function' ? member.bind(store) : member;
      },
    });
  };
}

describe('the identity of a data directory has the level', () => {
  it('before the first checkpoint with a row of that level', () => {
    const cluster = new SimulatedCluster(ids, { limits: { checkpointEntries: 1 } });
    cluster.servedLevelOf = () => 1;
    const found: string[] = [];
    tooEarly(cluster, found);
    cluster.startAll();
    cluster.untilReady();
    cluster.time.advance(1_000);
    // The identity is written slowly, and every other write at once.
    cluster.writeMs = (_, bytes) => (bytes === 64 ? 200 : 1);

    raised(cluster, 'a');
    nextToken(cluster);
    cluster.time.advance(2_000);

    expect(found).toEqual([]);
    const rows = [...cluster.disks.values()].map(({ image }) => image.table?.rows.has('l'));
    expect(rows).toEqual([true, true, true]);
  });

  it('before the installation of a snapshot that was taken at that level', () => {
    const found: string[] = [];
    const upgraded = upToDate(undefined, 1);
    const { cluster, lagging, leader } = upgraded;
    cluster.kill(lagging);
    tooEarly(cluster, found);
    cluster.start(lagging);
    cluster.untilReady();

    // The connections of a node that is cut off look open for a while, so the level is raised without it.
    fallBehind(upgraded);
    const outcome = raised(cluster, leader);
    const before = cluster.disks.get(lagging)?.image.identity?.level;
    for (let n = 0; n < 20; n += 1) grantedTo(cluster, upgraded.client, `later-${n}`);
    cluster.heal();
    untilCaughtUp(cluster, lagging);

    expect([outcome, before, found]).toEqual([{ ok: true }, undefined, []]);
    expect(cluster.disks.get(lagging)?.image).toMatchObject({ identity: { level: 2 } });
    expect(cluster.runtime(lagging).status()).toMatchObject({ role: 'follower', level: 2 });
  });

  it('only above the first level', () => {
    const cluster = clusterOf([], { limits: { checkpointEntries: 1 } });
    nextToken(cluster);
    cluster.time.advance(1_000);

    expect([...cluster.disks.values()].map(({ image }) => [image.identity?.level, image.table?.rows.has('l')])).toEqual(
      ids.map(() => [undefined, false]),
    );
  });
});
