import { describe, expect, it } from 'vitest';
import { ClientProcess, QueueScene } from './queue-scene.ts';

const roles = ['leader', 'follower'] as const;

/** The client `process` waits first, and `next` behind it. */
function queueAt(role: (typeof roles)[number], scene = new QueueScene()) {
  const process = scene.clientAt(scene[role], 'first');
  return { scene, cluster: scene.cluster, process, first: scene.enqueue(process), next: scene.enqueue() };
}

describe.each(roles)('a waiting client of the %s', (role) => {
  it('is passed over a second after its connection has ended', () => {
    const { scene, process, next } = queueAt(role);
    process.disconnect();
    scene.pass(5);
    scene.release();
    const waitedMs = scene.msUntilGrantTo(next);
    expect(waitedMs).toBeGreaterThan(990);
    expect(waitedMs).toBeLessThan(1_200);
    expect(scene.marks).toEqual(['disconnected', 'absent']);
  });

  it.each([0, 30, 60])('is marked without waiting for a sweep (offset %i ms)', (offsetMs) => {
    const { scene, process } = queueAt(role);
    scene.pass(offsetMs);
    process.disconnect();
    scene.pass(12);
    expect(scene.marks).toEqual(['disconnected']);
  });

  it('keeps its turn if it is back at another node within the second, even without a heartbeat', () => {
    const { scene, process, first } = queueAt(role);
    process.disconnect();
    scene.pass(900);
    scene.release();
    process.use(scene.other);
    expect(scene.msUntilGrantTo(first)).toBeLessThan(200);
    scene.pass(3_000);
    expect(scene.marks).toEqual(['disconnected', 'returned']);
  });

  it('costs nothing after that second, and gets the free lock when it returns', () => {
    const { scene, process, first, next } = queueAt(role);
    process.disconnect();
    scene.pass(3_000);
    scene.release();
    expect(scene.msUntilGrantTo(next)).toBeLessThan(20);
    next.release('x', next.token(1));
    process.use(scene[role]);
    expect(scene.msUntilGrantTo(first)).toBeLessThan(200);
  });

  it.each([1, 2_000])('is not marked when it moves, and the old node reports that after %i ms', (delayMs) => {
    const { scene, process } = queueAt(role);
    scene.deliver('disconnects', [delayMs]);
    process.use(scene.other);
    scene.pass(6_000);
    expect(process.connection.gateway.server?.nodeId).toBe(scene.other);
    expect(scene.marks).toEqual([]);
  });

  it.each(['kill', 'retire'] as const)('keeps its turn for seconds after a %s of its node', (end) => {
    const { scene, cluster, process, first } = queueAt(role);
    cluster[end](scene[role]);
    scene.release();
    scene.pass(4_000);
    process.use(scene.other);
    scene.msUntilGrantTo(first);
    expect(scene.marks).toEqual([]);
  });

  it('is not taken for returned because of a heartbeat that its node had held back', () => {
    const { scene, process, first } = queueAt(role);
    first.beat(1);
    first.beat(2);
    scene.pass(1);
    process.disconnect();
    scene.pass(2_000);
    expect(scene.marks).toEqual(['disconnected', 'absent']);
  });
});

describe('a disconnect', () => {
  it.each([0, 2, 500])('counts although the leader dies %i ms later', (afterMs) => {
    const { scene, cluster, process, next } = queueAt('follower');
    process.disconnect();
    scene.pass(afterMs);
    cluster.kill(scene.leader);
    scene.pass(500);
    scene.release();
    expect(scene.msUntilGrantTo(next)).toBeLessThan(1_200);
  });

  it('is taken back by a later leader', () => {
    const { scene, cluster, process } = queueAt('leader');
    process.disconnect();
    scene.pass(2_000);
    cluster.kill(scene.leader);
    process.use(scene.other);
    scene.pass(2_000);
    expect(scene.marks).toEqual(['disconnected', 'absent', 'returned']);
  });

  it('is taken back at a heartbeat, even if no roll call is answered', () => {
    const { scene, process, first } = queueAt('follower');
    process.disconnect();
    scene.pass(2_000);
    scene.deliver('roll-call', []);
    process.use(scene.other);
    first.beat(1);
    scene.pass(100);
    expect(scene.marks).toEqual(['disconnected', 'absent', 'returned']);
  });

  it('is taken back if the client returns before its mark is committed', () => {
    const { scene, cluster, process } = queueAt('follower');
    cluster.writeMs = () => 400;
    process.disconnect();
    scene.pass(50);
    process.use(scene.other);
    scene.pass(3_000);
    expect(scene.marks).toEqual(['disconnected', 'returned']);
  });

  it.each(['disconnects', 'disconnect-acks', 'roll-call', 'roll-call-reply'])(
    'counts although messages %s are lost for a while',
    (kind) => {
      const { scene, process } = queueAt('follower');
      scene.deliver(kind, []);
      process.disconnect();
      scene.pass(500);
      scene.deliver(kind, [1, 30]);
      scene.pass(1_500);
      expect(scene.marks).toEqual(['disconnected', 'absent']);
    },
  );

  it('counts while a member is silent', () => {
    const { scene, cluster, process, next } = queueAt('leader');
    cluster.pause(scene.follower);
    scene.pass(2_000);
    process.disconnect();
    scene.pass(5);
    scene.release();
    expect(scene.msUntilGrantTo(next)).toBeLessThan(1_200);
  });

  it.each([50, 3_000])('counts for a request that reaches the leader %i ms later', (delayMs) => {
    const scene = new QueueScene();
    const process = scene.clientAt(scene.follower);
    const session = scene.open(process);
    scene.deliver('commands', [delayMs]);
    session.acquire('x');
    scene.pass(1);
    process.disconnect();
    scene.pass(delayMs + 20);
    expect(scene.marks[0]).toBe('disconnected');
  });

  it('of a session that waits for nothing causes no entry, and soon no more messages', () => {
    const scene = new QueueScene();
    const process = scene.clientAt(scene.follower);
    scene.open(process).acquire('y');
    scene.pass(100);
    const { entries } = scene;
    process.disconnect();
    expect(scene.messagesWithin(2_000)).not.toEqual([]);
    expect(scene.messagesWithin(2_000)).toEqual([]);
    expect(scene.entries).toBe(entries);
  });

  it('of 2,000 waiters within 200 ms costs a few entries, and one second', () => {
    const scene = new QueueScene();
    const crowd = Array.from({ length: 200 }, (_, at) => scene.clientAt(at % 2 === 0 ? scene.leader : scene.follower));
    const sessions = crowd.flatMap((process) => Array.from({ length: 10 }, () => scene.beginToOpen(process)));
    scene.cluster.time.until(() => sessions.every(({ session }) => session > 0), 5_000, 'all sessions open');
    for (const session of sessions) session.acquire('x');
    const next = scene.enqueue();
    const { entries } = scene;
    for (const process of crowd) {
      process.disconnect();
      scene.pass(1);
    }
    scene.release();
    expect(scene.msUntilGrantTo(next)).toBeLessThan(1_200);
    expect(scene.entries - entries).toBeLessThan(12);
  });
});

describe('a waiter in the process of a node', () => {
  const hostOf = ({ cluster }: QueueScene, nodeId: string): ClientProcess =>
    new ClientProcess(cluster, nodeId, cluster.clock(nodeId)).host(nodeId);

  it.each(roles.flatMap((role) => [[role, 'embedded'] as const, [role, 'hosted'] as const]))(
    'is passed over when that %s dies (%s)',
    (role, mode) => {
      const scene = new QueueScene();
      scene.enqueue(mode === 'embedded' ? scene[role] : hostOf(scene, scene[role]));
      const next = scene.enqueue();
      scene.cluster.kill(scene[role]);
      scene.pass(300);
      scene.release();
      expect(scene.msUntilGrantTo(next)).toBeLessThan(1_200);
    },
  );

  it('is not granted a lock that is released during the election after its death', () => {
    const scene = new QueueScene();
    scene.enqueue(scene.leader);
    const next = scene.enqueue();
    scene.cluster.kill(scene.leader);
    scene.release();
    expect(scene.msUntilGrantTo(next)).toBeLessThan(1_500);
  });

  it.each([
    { replies: 'arrive', delaysMs: [1], limitMs: 20 },
    { replies: 'are lost', delaysMs: [], limitMs: 400 },
  ])(
    'delays the next leader by less than $limitMs ms if the replies to its roll call $replies',
    ({ delaysMs, limitMs }) => {
      const scene = new QueueScene();
      const { cluster } = scene;
      scene.enqueue(scene.leader);
      const other = scene.open(scene.other);
      scene.deliver('roll-call-reply', delaysMs);
      cluster.kill(scene.leader);
      other.acquire('y');
      cluster.time.until(() => cluster.leader() !== undefined, 5_000, 'a leader');
      expect(scene.msUntilGrantTo(other)).toBeLessThan(limitMs);
    },
  );

  it('is passed over when another process takes over the only node, but a slow worker is not', () => {
    const scene = new QueueScene({ nodeIds: ['a'] });
    scene.enqueue(hostOf(scene, 'a'));
    const worker = scene.clientAt('a');
    const next = scene.enqueue(worker);
    scene.enqueue();
    worker.isRefused = true;
    scene.cluster.kill('a');
    scene.cluster.start('a');
    scene.release();
    scene.pass(4_000);
    worker.use('a');
    expect(scene.msUntilGrantTo(next)).toBeLessThan(200);
  });

  it.each([1, 30])('costs no time after a slow takeover with a release, if a write takes %i ms', (writeMs) => {
    const scene = new QueueScene({ nodeIds: ['a'] });
    const { cluster } = scene;
    scene.enqueue(hostOf(scene, 'a'));
    const next = scene.enqueue();
    cluster.kill('a');
    scene.release();
    scene.pass(900);
    cluster.writeMs = () => writeMs;
    cluster.start('a');
    expect(scene.msUntilGrantTo(next)).toBeLessThan(600);
  });

  it('is not granted a lock that is released during the roll call after a takeover', () => {
    const scene = new QueueScene();
    const { cluster, follower } = scene;
    scene.enqueue(hostOf(scene, follower));
    const next = scene.enqueue();
    scene.deliver('roll-call-reply', [200]);
    cluster.kill(follower);
    cluster.start(follower);
    const { entries } = scene;
    cluster.time.until(() => scene.entries > entries, 5_000, 'the start is logged');
    scene.release();
    expect(scene.msUntilGrantTo(next)).toBeLessThan(500);
  });

  it('is not granted a lock that is released during the roll call after a refusal', () => {
    const scene = new QueueScene();
    const { cluster, leader, follower } = scene;
    scene.enqueue(follower);
    const next = scene.enqueue();
    scene.deliver('roll-call-reply', [50]);
    cluster.kill(follower);
    cluster.processes.get(leader)?.handlers?.linkDown(follower, undefined, true);
    scene.release();
    expect(scene.msUntilGrantTo(next)).toBeLessThan(1_500);
  });

  it('is marked before a release although another member is silent', () => {
    const scene = new QueueScene({ nodeIds: ['a', 'b', 'c', 'd', 'e'] });
    scene.enqueue(scene.leader);
    const next = scene.enqueue();
    scene.cluster.pause(scene.follower);
    scene.cluster.kill(scene.leader);
    scene.release();
    scene.msUntilGrantTo(next);
    expect(scene.marks).toEqual(['disconnected', 'absent']);
  });

  it('delays no request if it waits for nothing, even during a roll call for another session', () => {
    const { scene, cluster, process } = queueAt('follower');
    scene.open(scene.leader);
    const other = scene.open(scene.other);
    process.disconnect();
    scene.pass(50);
    scene.deliver('roll-call-reply', []);
    cluster.kill(scene.leader);
    other.acquire('y');
    cluster.time.until(() => cluster.leader() !== undefined, 5_000, 'a leader');
    expect(scene.msUntilGrantTo(other)).toBeLessThan(20);
  });

  it('counts as a client again once it uses another node', () => {
    const scene = new QueueScene();
    const process = new ClientProcess(scene.cluster, 'member').host(scene.follower);
    scene.enqueue(process);
    process.use(scene.other);
    scene.pass(500);
    scene.cluster.kill(scene.follower);
    scene.cluster.retire(scene.other);
    scene.pass(3_000);
    expect(scene.marks).toEqual([]);
  });

  it.each([1, 600])('is not marked when only the leader is refused by its node, and replies take %i ms', (ms) => {
    const scene = new QueueScene();
    const { cluster, leader, follower } = scene;
    scene.enqueue(follower);
    scene.deliver('roll-call-reply', [ms]);
    cluster.cut(leader, follower);
    cluster.breakLink(leader, follower);
    cluster.processes.get(leader)?.handlers?.linkDown(follower, undefined, true);
    scene.pass(3_000);
    expect(scene.marks).toEqual([]);
  });

  it.each(['pause', 'isolate'] as const)('is not marked for silence (%s)', (fault) => {
    const scene = new QueueScene();
    scene.enqueue(scene.follower);
    scene.cluster[fault](scene.follower);
    for (const peer of [scene.leader, scene.other]) scene.cluster.breakLink(peer, scene.follower);
    scene.pass(5_000);
    expect(scene.marks).toEqual([]);
  });
});
