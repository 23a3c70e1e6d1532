import { describe, expect, it } from 'vitest';
import { abandonLevel, firstLevel, knownLevels, type SessionRequest } from '../../../src/commands/index.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import { messagesOf } from '../../../src/protocol/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import type { Packet, Value } from '../../../src/transport/index.ts';
import { openOn, readyCluster, TestClient, three } from '../client.ts';

const delayMs = 3_000;
const ttlMs = 20_000;
const earlier = { min: 1, max: abandonLevel - 1 };

function raise(cluster: SimulatedCluster): void {
  cluster.runtime(cluster.untilReady()).administer({ kind: 'level' }, () => {});
  cluster.time.advance(1_000);
}

/** A session at `place` has entered `x` twice, with a lock delay. A session at the leader waits for it. */
function contended(cluster: SimulatedCluster, place: 'follower' | 'client') {
  const gateway: Gateway =
    place === 'client' ? cluster.connect('client').gateway : cluster.runtime(cluster.followers()[0] ?? '');
  const holder = new TestClient(gateway, { nonce: 'f'.repeat(32), ttlMs, isHome: false });
  cluster.time.advance(2_000);
  const { session } = holder;
  const parts = [{ name: 'x', mode: 'X', permits: 1, limit: 0 }] as const;
  const terms = { parts, waits: true, owner: 'ann', reenters: true, options: { delayMs } };
  for (const sequence of [1, 2]) gateway.submit({ kind: 'acquire-all', session, sequence, mark: 0, ...terms });
  cluster.time.advance(100);
  const rival = openOn(cluster, cluster.untilReady(), 1, { ttlMs: 600_000 });
  const waiting = rival.acquire('x');
  cluster.time.advance(100);
  const abandon: SessionRequest = { kind: 'abandon', session, sequence: 3, mark: 0, name: 'x', token: holder.token(1) };
  /** What the rival has been told after each of these further times. */
  const rivalAfter = (...times: readonly number[]) =>
    times.map((ms) => {
      cluster.time.advance(ms);
      return rival.answers.get(waiting)?.kind;
    });
  return { gateway, holder, abandon, rivalAfter };
}

describe.each(['follower', 'client'] as const)('a holder at a %s', (place) => {
  it('gives up all entries of a hold at once, which leaves its lock delay', () => {
    const { cluster } = readyCluster();
    raise(cluster);
    const { gateway, holder, abandon, rivalAfter } = contended(cluster, place);

    gateway.submit(abandon);
    gateway.submit({ ...abandon, sequence: 4 });

    expect(rivalAfter(delayMs - 100, 500)).toEqual(['queued', 'granted']);
    expect([3, 4].map((sequence) => holder.answers.get(sequence)?.kind)).toEqual(['released', 'not-held']);
    expect(holder.ended_).toBeUndefined();
  });

  it.each([
    { isLost: true, early: 'queued' },
    { isLost: false, early: 'granted' },
  ])('closes its session, and leaves a lock delay only if it is lost: $isLost', ({ isLost, early }) => {
    const { cluster } = readyCluster();
    raise(cluster);
    const { gateway, holder, rivalAfter } = contended(cluster, place);

    gateway.end(holder.session, isLost);
    gateway.end(holder.session, !isLost);

    expect(rivalAfter(delayMs - 100, 500)).toEqual([early, 'granted']);
    expect(holder.ended_).toBe('closed');
  });

  it('neither tells the leader nor raises the level below level 4, so that its lost session expires', () => {
    const { cluster } = readyCluster();
    const { gateway, holder, abandon, rivalAfter } = contended(cluster, place);
    const sent: Packet[] = [];
    cluster.leaving = (_from, _to, packet) => void (packet.kind === 'forward' && sent.push(packet));

    gateway.submit(abandon);
    gateway.end(holder.session, true);

    expect(rivalAfter(ttlMs / 2, ttlMs)).toEqual(['queued', 'granted']);
    expect([holder.ended_, gateway.level]).toEqual(['expired', firstLevel]);
    expect(JSON.stringify(sent)).not.toContain('commands');
  });

  it('learns that the level has risen, and remembers it while it reaches nobody', () => {
    const { cluster } = readyCluster();
    const { gateway } = contended(cluster, place);
    const before = gateway.level;

    raise(cluster);
    for (const id of three) cluster.isolate(id);
    for (const id of three) cluster.cut(id, 'client');
    cluster.time.advance(5_000);

    expect([before, gateway.level]).toEqual([firstLevel, knownLevels.max]);
  });
});

it('a client abandons nothing at a node of an earlier version, which would end its stream', () => {
  const cluster = new SimulatedCluster(three);
  for (const id of three) cluster.levelsOf.set(id, earlier);
  cluster.startAll();
  raise(cluster);
  const { gateway, holder, abandon } = contended(cluster, 'client');
  const arrived: string[] = [];
  for (const id of three) {
    cluster.runtime(id).submit = ({ kind }) => void arrived.push(kind);
    cluster.runtime(id).end = () => void arrived.push('end');
  }

  gateway.submit(abandon);
  gateway.submit({ ...abandon, kind: 'release', sequence: 4, name: 'x', token: 1 });
  gateway.end(holder.session, true);
  cluster.time.advance(1_000);

  expect(arrived).toEqual(['release']);
});

it.each([
  { max: abandonLevel - 1, fields: 7 },
  { max: abandonLevel, fields: 8 },
])('a client that knows level $max gets a view of the cluster with $fields fields', ({ max, fields }) => {
  const { cluster, leader } = readyCluster();
  const received: Value[] = [];
  const send = (frame: Value): boolean => received.push(...(messagesOf(frame) ?? [])) > 0;
  const hello = { clusterId: undefined, label: 'old', requireLeader: true, levels: { min: 1, max } };

  cluster.processes.get(leader)?.service.accept(hello, { send, close: () => {} });
  cluster.time.advance(10);

  expect(received).toHaveLength(1);
  expect(received[0]).toHaveLength(fields);
});
