import { describe, expect, it } from 'vitest';
import { commitNotice, durableNotice } from '../../../raft/index.ts';
import { type SimulatedCluster, simulatedTimings } from '../../../src/testing/simulated-cluster.ts';
import type { Packet } from '../../../src/transport/index.ts';
import { grantedTo, openOn, readyCluster, type TestClient } from '../client.ts';

const timings = { ...simulatedTimings, commitNoticeDelayMs: 4, enqueueDelayMs: 4 };

function kindOf(packet: Packet): string {
  if (packet.kind === 'snapshot') return packet.kind;
  if (packet.kind === 'forward') return packet.prefersBulk === true ? 'commands' : 'other';
  const { message } = packet;
  if (message.kind !== 'append') return message.kind;
  if (message.request === commitNotice) return 'commit notice';
  return message.request === durableNotice ? 'durable notice' : message.kind;
}

/** The messages between nodes from now on, by kind. */
function countMessages(cluster: SimulatedCluster): Readonly<Record<string, number>> {
  const counts: Record<string, number> = {};
  cluster.leaving = (_from, _to, packet) => {
    const kind = kindOf(packet);
    counts[kind] = (counts[kind] ?? 0) + 1;
  };
  return counts;
}

function release(cluster: SimulatedCluster, client: TestClient, token: number): void {
  const sequence = client.release('lock', token);
  cluster.time.until(() => client.answers.has(sequence), 1_000, 'the release is confirmed');
}

describe('a commit', () => {
  it('takes two appends and their replies if the next request follows soon', () => {
    const { cluster, leader } = readyCluster({ timings });
    const client = openOn(cluster, leader, 1);
    const counts = countMessages(cluster);
    const since = cluster.time.now;

    for (let pair = 0; pair < 50; pair += 1) {
      const token = grantedTo(cluster, client, 'lock');
      cluster.time.advance(2);
      release(cluster, client, token);
      cluster.time.advance(2);
    }
    const rounds = Math.ceil((cluster.time.now - since) / (0.4 * timings.electionTimeoutMs));

    expect(counts).toMatchObject({ append: 200, 'append-reply': 200 });
    expect(counts['commit notice']).toBeUndefined();
    expect(counts['heartbeat']).toBeLessThanOrEqual(2 * rounds);
  });

  it('takes at most seven messages if it hands a lock on at a follower', () => {
    const { cluster, followers } = readyCluster({ timings });
    const client = openOn(cluster, followers[0], 1);
    const requests = Array.from({ length: 51 }, () => client.acquire('lock'));
    cluster.time.advance(50);
    const counts = countMessages(cluster);

    for (const sequence of requests.slice(0, 50)) release(cluster, client, client.token(sequence));
    const notices = (counts['commit notice'] ?? 0) + (counts['durable notice'] ?? 0);

    expect(counts).toMatchObject({ commands: 50, append: 100, 'append-reply': 100 });
    expect(notices).toBeLessThanOrEqual(2 * 50);
  });
});

it('a follower counts the silence of the others from the last entry, if entries have replaced heartbeats', () => {
  const { cluster, leader, followers } = readyCluster({ timings });
  const { electionTimeoutMs } = timings;
  const client = openOn(cluster, leader, 1);
  let heartbeatAt = cluster.time.now;
  cluster.leaving = (_from, _to, packet) => {
    if (kindOf(packet) === 'heartbeat') heartbeatAt = cluster.time.now;
  };
  for (let pair = 0; pair < 100 && cluster.time.now - heartbeatAt < 0.3 * electionTimeoutMs; pair += 1) {
    cluster.time.advance(10);
    release(cluster, client, grantedTo(cluster, client, 'lock'));
  }
  expect(cluster.time.now - heartbeatAt).toBeGreaterThanOrEqual(0.3 * electionTimeoutMs);

  cluster.arriving = () => {};
  cluster.time.advance(2.1 * electionTimeoutMs);
  expect(cluster.runtime(followers[0]).isAlone).toBe(false);
  cluster.time.advance(0.2 * electionTimeoutMs);
  expect(cluster.runtime(followers[0]).isAlone).toBe(true);
});

describe('the reply that commits an entry', () => {
  /** Whether the caller has its grant when the delivery of the first reply returns. `before` runs just before it. */
  function isGrantedOnArrival(before: (client: TestClient, pause: (ms: number) => void) => void): boolean {
    const { cluster, leader } = readyCluster({ timings });
    const client = openOn(cluster, leader, 1);
    cluster.time.advance(10);
    const sequence = client.acquire('lock');
    const replies: (() => void)[] = [];
    const unread: (() => void)[] = [];
    cluster.arriving = (_from, _to, packet, deliver) => {
      if (packet !== undefined && kindOf(packet) === 'append-reply') replies.push(deliver);
      else deliver();
    };
    cluster.time.advance(10);
    before(client, (ms) => {
      const clock = cluster.processes.get(leader)?.clock;
      clock?.pause();
      // The reply must be the first message that the process reads, or the simulator would queue it behind the others.
      cluster.arriving = (_from, to, _packet, deliver) => (to === leader ? void unread.push(deliver) : deliver());
      cluster.time.advance(ms);
      clock?.unpause();
    });
    replies[0]?.();
    const isGranted = client.answers.has(sequence);
    for (const deliver of unread) deliver();
    cluster.time.until(() => client.answers.has(sequence), 10, 'the lock is granted');
    return isGranted;
  }

  it('is handled at once by a node that has nothing else to do', () => {
    expect(isGrantedOnArrival(() => {})).toBe(true);
  });

  it('shares the turn of requests that wait', () => {
    expect(isGrantedOnArrival((client) => client.acquire('other'))).toBe(false);
  });

  it('waits for the other messages that have arrived during a pause of the process', () => {
    expect(isGrantedOnArrival((_, pause) => pause(200))).toBe(false);
  });
});
