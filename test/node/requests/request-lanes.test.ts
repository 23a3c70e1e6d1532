import { describe, expect, it } from 'vitest';
import { type Answer, answers, knownLevels, type SessionRequest } from '../../../src/commands/index.ts';
import type { SessionListener } from '../../../src/gateway/index.ts';
import { PendingRequests } from '../../../src/node/requests/pending-requests.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';

const ignore = (): void => {};

const newListener = (): SessionListener => ({
  answered: ignore,
  beatAcknowledged: ignore,
  holdRevoked: ignore,
  revokeRequested: ignore,
  contended: ignore,
  ended: ignore,
});

/** The requests of a node whose table is played by the test. Sessions 1 to 3 are attached, each through its own connection. */
class Node {
  readonly clock = new VirtualClock();
  readonly requests: PendingRequests;
  readonly listener = newListener();
  readonly #connections = [{}, {}, {}, {}];
  wakes = 0;

  constructor(inProgressMax: number, aloneInProgressMax: number = Math.ceil(inProgressMax / 2), burstSlowdownMax = 0) {
    this.requests = new PendingRequests({
      clock: this.clock,
      limits: { openRequestsMax: 1_000, inProgressMax, aloneInProgressMax, burstSlowdownMax },
      timings: { diskStallTimeoutMs: 1_000 },
      level: () => knownLevels.max,
      wake: () => {
        this.wakes += 1;
      },
    });
    for (const session of [1, 2, 3]) this.requests.attach(session, 'nonce', this.listener);
  }

  submit(request: SessionRequest, connection: number = request.session): void {
    this.requests.submit(request, this.#connections[connection] ?? {});
  }

  acquire(session: number, from: number, to: number = from, connection: number = session): void {
    for (let sequence = from; sequence <= to; sequence += 1) {
      this.submit({ kind: 'acquire', session, sequence, mark: 0, name: 'x', mode: 'X', waits: true }, connection);
    }
  }

  release(session: number, sequence: number): void {
    this.submit({ kind: 'release', session, sequence, mark: 0, name: 'y', token: 1 });
  }

  answer(session: number, sequences: readonly number[], answer: Answer = answers.busy): void {
    for (const sequence of sequences) this.requests.onEvent({ kind: 'answered', session, sequence, answer });
  }

  /** What the next turn sends, as `session.sequence`. */
  turn(): readonly string[] {
    return this.requests
      .takeOutbox()
      .map(({ command }) => ('sequence' in command ? `${command.session}.${command.sequence}` : command.kind));
  }
}

describe('the requests of one connection', () => {
  it('are sent up to the bound, and then in order, with half of the bound in progress', () => {
    const node = new Node(2);
    node.acquire(1, 1, 5);
    const first = node.turn();

    node.answer(1, [1, 2]);
    node.acquire(1, 6);

    expect([first, node.wakes > 0, node.turn(), node.turn()]).toEqual([['1.1', '1.2'], true, ['1.3'], []]);
  });

  it('share the bound and keep their order across its sessions', () => {
    const node = new Node(1);
    node.acquire(1, 1, 2);
    node.acquire(2, 1, 1, 1);
    const first = node.turn();

    node.answer(1, [1]);

    expect([first, node.turn()]).toEqual([['1.1'], ['1.2']]);
  });

  it('do not count while they wait for a lock, or after they were forgotten', () => {
    const node = new Node(2);
    node.acquire(1, 1, 5);
    node.turn();

    node.answer(1, [1], answers.queued);
    node.requests.forget(1, 2);
    node.requests.forget(1, 3);

    expect(node.turn()).toEqual(['1.4']);
  });

  it('count once for each of their locks', () => {
    const node = new Node(2);
    const parts = ['x', 'y'].map((name) => ({ name, mode: 'X', permits: 1, limit: 0 }) as const);
    const all = { kind: 'acquire-all', waits: true, owner: undefined, reenters: false, parts } as const;

    node.submit({ ...all, session: 1, sequence: 1, mark: 0 });
    node.acquire(1, 2);

    expect(node.turn()).toEqual(['1.1']);
  });

  it('are sent after three seconds without answers, and then hold up no later one', () => {
    const node = new Node(1);
    node.acquire(1, 1, 3);
    node.release(1, 4);
    node.turn();

    node.clock.pass(2_900);
    const early = node.turn();
    node.clock.pass(200);
    const overdue = node.turn();
    node.release(1, 5);

    expect([early, overdue, node.turn()]).toEqual([[], ['1.2', '1.3', '1.4'], ['1.5']]);
  });

  it.each([
    ['a higher bound after two slow commits in a row', [400, 400], 50, 8],
    ['the same bound after a single one', [50, 400], 50, 2],
    ['the same bound if the node was busy during slow commits', [400, 400], 400, 2],
  ])('have %s', (_, commitsMs, turnMs, expected) => {
    const node = new Node(2, 2);
    node.acquire(1, 1, 20);

    for (const [round, commitMs] of commitsMs.entries()) {
      node.turn();
      for (let ms = 0; ms < commitMs; ms += turnMs) {
        node.clock.pass(turnMs);
        node.turn();
      }
      node.answer(1, [2 * round + 1, 2 * round + 2]);
    }

    expect(node.turn()).toHaveLength(expected);
  });

  it('are not sent ahead of their turn to a new leader', () => {
    const node = new Node(1);
    node.acquire(1, 1, 3);
    node.turn();

    node.requests.resendAll();

    expect(node.turn()).toEqual(['1.1']);
  });

  it('keep their places when the client repeats them on a new connection to the same node', () => {
    const node = new Node(1);
    node.acquire(1, 1, 3);
    node.turn();

    node.requests.attach(1, 'nonce', newListener());
    node.acquire(1, 1, 2, 0);
    node.acquire(1, 4, 4, 0);
    const turns = [1, 2, 3, 4].map((sequence) => {
      const sent = node.turn();
      node.answer(1, [sequence]);
      return sent;
    });

    expect(turns).toEqual([['1.1'], ['1.2'], ['1.3'], ['1.4']]);
  });

  it('are dropped from the lane when the connection ends', () => {
    const node = new Node(1);
    node.acquire(1, 1, 3);
    node.turn();

    node.requests.detach(1, node.listener);
    node.clock.pass(4_000);

    expect([node.requests.backlog, node.turn()]).toEqual([0, []]);
  });

  it('go ahead of the close of their session at once, except for acquires', () => {
    const node = new Node(1);
    node.acquire(1, 1, 2);
    node.release(1, 3);
    node.turn();

    node.requests.end(1, false);
    node.requests.detach(1, node.listener);

    expect(node.turn()).toEqual(['1.3', 'close']);
  });

  it('have the higher bound while nobody else has been answered for a second', () => {
    const node = new Node(2, 16);
    node.acquire(1, 1, 40);
    const alone = node.turn().length;

    node.answer(9, [1]);
    node.answer(1, [1, 2, 3]);
    node.clock.pass(999);
    const besideOther = node.turn().length;
    node.clock.pass(1);

    expect([alone, besideOther, node.turn().length]).toEqual([16, 0, 3]);
  });
});

describe('beside a connection with a backlog', () => {
  it('a request of another one is sent at once, and so is a heartbeat of the same one', () => {
    const node = new Node(2);
    node.acquire(1, 1, 100);
    node.turn();

    node.acquire(2, 1);
    node.requests.beat({ session: 1, counter: 1 });

    expect([node.turn(), node.requests.takeBeats()]).toEqual([['2.1'], [{ session: 1, counter: 1 }]]);
  });

  it('a second one with a backlog gets an equal share of the bound', () => {
    const node = new Node(6);
    node.acquire(1, 1, 100);
    node.acquire(2, 1, 100);
    node.turn();

    for (const session of [1, 2]) node.answer(session, [1, 2, 3, 4, 5, 6]);

    expect(node.turn()).toEqual(['1.7', '1.8', '2.7', '2.8']);
  });
});

describe('the window of a burst', () => {
  /** Sends what there is room for, and answers it after `ms`. Returns how many requests that were. */
  function round(node: Node, ms: number, answersAtOtherNodes = 0): number {
    const sent = node.turn();
    node.clock.pass(ms);
    for (let sequence = 1; sequence <= answersAtOtherNodes; sequence += 1) node.answer(9, [sequence]);
    for (const each of sent) {
      const [session = 0, sequence = 0] = each.split('.').map(Number);
      node.answer(session, [sequence]);
    }
    return sent.length;
  }

  /** A node at which a single request takes 20 ms. */
  function distantNode(): Node {
    const node = new Node(4, 2, 3);
    for (const sequence of [1, 2]) {
      node.acquire(3, sequence);
      round(node, 20);
    }
    return node;
  }

  it('grows while answers take less than three times the base time, and shrinks down to the fixed bound', () => {
    const node = distantNode();
    node.acquire(1, 1, 500);

    expect([20, 20, 40, 80, 2_000, 20].map((ms) => round(node, ms))).toEqual([4, 12, 36, 54, 40, 2]);
  });

  /** A node at which a single request takes 2 ms, and whose higher bound is 50. */
  function nearNode(): Node {
    const node = new Node(4, 50, 3);
    for (const sequence of [1, 2]) {
      node.acquire(3, sequence);
      round(node, 2);
    }
    return node;
  }

  it('has twice the work of other nodes, however late the answers are, up to the higher bound', () => {
    const node = nearNode();
    node.acquire(1, 1, 500);

    expect([5, 15, 900, 1, 1, 1].map((others) => round(node, 100, others))).toEqual([4, 10, 30, 50, 3, 2]);
  });

  it('grows to the higher bound beside a second burst, however late the answers are', () => {
    const node = nearNode();
    for (const session of [1, 2]) node.acquire(session, 1, 500);

    expect([100, 100, 100, 100, 100].map((ms) => round(node, ms))).toEqual([8, 16, 32, 50, 50]);
  });

  it('does not grow beside single calls while answers are late', () => {
    const node = nearNode();
    node.acquire(1, 1, 500);

    const rounds = [1, 2, 3].map((sequence) => {
      node.acquire(2, sequence);
      return round(node, 100);
    });

    expect(rounds).toEqual([5, 3, 3]);
  });

  it('is shared equally', () => {
    const node = distantNode();
    for (const session of [1, 2]) node.acquire(session, 1, 100);
    round(node, 20);

    const sent = node.turn();

    expect(['1.', '2.'].map((session) => sent.filter((each) => each.startsWith(session)).length)).toEqual([12, 12]);
  });

  it('is forgotten after a pause', () => {
    const node = distantNode();
    node.acquire(1, 1, 16);
    for (const ms of [20, 20, 1_000]) round(node, ms);

    node.acquire(1, 17, 100);

    expect(node.turn()).toHaveLength(4);
  });

  it('does not take the delay of a long burst for the base time', () => {
    const node = distantNode();
    node.acquire(1, 1, 20);
    let next = 21;
    let sent = 0;

    for (let n = 0; n < 400; n += 1) {
      sent = round(node, 100);
      node.acquire(1, next, next + sent - 1);
      next += sent;
    }

    expect(sent).toBe(2);
  });

  it('does not take an opening that has waited for a leader for the base time', () => {
    const node = new Node(4, 2, 3);
    node.requests.open(
      { kind: 'open', nonce: 'new', ttlMs: 10_000, home: undefined, label: '' },
      node.listener,
      ignore,
    );
    node.turn();
    node.clock.pass(2_000);
    node.requests.onEvent({ kind: 'session-opened', nonce: 'new', session: 4, ttlMs: 10_000 });

    node.acquire(4, 1, 500, 0);

    expect([20, 60, 60, 60].map((ms) => round(node, ms))).toEqual([4, 12, 12, 12]);
  });

  it('corrects a base time from a stall while the burst goes on', () => {
    const node = new Node(4, 2, 3);
    for (const sequence of [1, 2]) {
      node.acquire(1, sequence);
      round(node, 320);
    }
    node.acquire(1, 3, 42);
    for (const ms of [320, 320]) round(node, ms);
    const counts: number[] = [];

    // The stall is over, and each request takes 8 ms. The sender replaces those that are answered.
    for (let next = 43; counts.length < 70;) {
      const sequences = node.turn().map((each) => Number(each.split('.')[1]));
      node.clock.pass(8 * sequences.length);
      node.answer(1, sequences);
      node.acquire(1, next, next + sequences.length - 1);
      next += sequences.length;
      counts.push(sequences.length);
    }

    expect(counts[10]).toBe(24);
    expect(counts.at(-1)).toBe(12);
  });

  it('follows a network that has become slower', () => {
    const node = distantNode();
    for (let sequence = 3; sequence < 300; sequence += 1) {
      node.acquire(3, sequence);
      round(node, 100);
    }
    node.acquire(1, 1, 100);

    expect([100, 100].map((ms) => round(node, ms))).toEqual([4, 12]);
  });

  it('ignores the early answer to a request that another node has sent before', () => {
    const node = distantNode();
    node.acquire(2, 1);
    round(node, 1);
    node.acquire(1, 1, 100);

    expect([20, 20].map((ms) => round(node, ms))).toEqual([4, 12]);
  });
});

describe('a request that is cancelled in its lane', () => {
  /** Request 2 has waited behind request 1, and its cancel has been sent. */
  function cancelled(): Node {
    const node = new Node(1);
    node.acquire(1, 1, 2);
    node.submit({ kind: 'cancel', session: 1, sequence: 3, mark: 0, target: 2 });
    node.turn();
    node.answer(1, [1]);
    expect(node.turn()).toEqual(['1.3']);
    return node;
  }

  it('is never sent', () => {
    const node = cancelled();

    node.answer(1, [2, 3], answers.cancelled);

    expect(node.turn()).toEqual([]);
    expect(node.requests.isEmpty).toBe(true);
  });

  it('is sent for its answer if the table has it from another node', () => {
    const node = cancelled();

    node.answer(1, [3], { kind: 'already-granted', token: 1 });

    expect(node.turn()).toEqual(['1.2']);
  });
});
