import { expect, it } from 'vitest';
import { memberId } from '../../../raft/index.ts';
import type { Command } from '../../../src/commands/index.ts';
import { type AdminOutcome, failureCodes } from '../../../src/gateway/index.ts';
import { Forwarder, type ForwardHandlers } from '../../../src/node/forwarding/forwarder.ts';
import type { PendingRequest, Receipt } from '../../../src/node/requests/pending-requests.ts';
import { NodeClock } from '../../../src/testing/node-clock.ts';
import { VirtualTime } from '../../../src/testing/virtual-time.ts';
import type { Packet } from '../../../src/transport/index.ts';
import { collectGarbage } from '../../garbage.ts';
import { idleHandlers } from './forward-handlers.ts';

const [asker, leader] = [memberId('a', 'i'), memberId('b', 'i')];

/** A leader that answers each request with the next outcome, and a node that forwards requests to it. */
const pair = (outcomes: AdminOutcome[]): { readonly asks: Forwarder; readonly malformed: readonly string[] } => {
  const clock = new NodeClock(new VirtualTime());
  const malformed: string[] = [];
  const handlers: ForwardHandlers = {
    ...idleHandlers,
    administer: (_, done) => {
      const next = outcomes.shift();
      if (next !== undefined) done(next);
    },
    malformed: (_, reason) => malformed.push(reason),
  };
  const to = (of: () => Forwarder, from: typeof asker): ConstructorParameters<typeof Forwarder>[0] => ({
    send: (_, packets) => {
      for (const packet of packets) if (packet.kind === 'forward') of().receive(from, packet.body);
    },
  });
  const asks: Forwarder = new Forwarder(
    to(() => leads, asker),
    clock,
    handlers,
  );
  const leads: Forwarder = new Forwarder(
    to(() => asks, leader),
    clock,
    handlers,
  );
  return { asks, malformed };
};

it('an admin request that the leader refuses is answered with the code and text of the refusal', () => {
  const refusals = failureCodes.map((code): AdminOutcome => ({ ok: false, failure: { code, text: `for ${code}` } }));
  const { asks, malformed } = pair([...refusals]);
  const answers: AdminOutcome[] = [];

  for (const _ of refusals)
    asks.sendAdmin(leader, { kind: 'replace', nodeId: 'c' }, (outcome) => answers.push(outcome));

  expect(answers).toEqual(refusals);
  expect(malformed).toEqual([]);
});

it('an admin request beyond 64 pending ones fails alone and is not sent, and a question still is', () => {
  const time = new VirtualTime();
  const sent: Packet[] = [];
  const asks = new Forwarder({ send: (_, packets) => void sent.push(...packets) }, new NodeClock(time), idleHandlers);
  const answers = new Map<number, AdminOutcome>();

  for (let n = 1; n <= 65; n += 1) asks.sendAdmin(leader, { kind: 'level' }, (outcome) => answers.set(n, outcome));
  asks.sendAdmin(leader, { kind: 'can-lead', mayAvoid: true }, (outcome) => answers.set(66, outcome));
  time.advance(1_000);

  expect([...answers]).toMatchObject([[65, { ok: false, failure: { code: 'CONNECTION', isUnsent: true } }]]);
  expect(sent).toHaveLength(64 + 1);
});

it('the answer to an admin request from before a restart settles no request of the new process', () => {
  const clock = new NodeClock(new VirtualTime());
  const underWay: ((outcome: AdminOutcome) => void)[] = [];
  const answers: AdminOutcome[] = [];
  const link = (to: () => Forwarder, from: typeof asker): ConstructorParameters<typeof Forwarder>[0] => ({
    send: (_, packets) => {
      for (const packet of packets) if (packet.kind === 'forward') to().receive(from, packet.body);
    },
  });
  const administer: ForwardHandlers['administer'] = (_, done) => void underWay.push(done);
  const leads: Forwarder = new Forwarder(
    link(() => restarted, leader),
    clock,
    { ...idleHandlers, administer },
  );
  const toLeader = link(() => leads, asker);
  const restarted: Forwarder = new Forwarder(toLeader, clock, idleHandlers, 2);
  new Forwarder(toLeader, clock, idleHandlers, 1).sendAdmin(leader, { kind: 'replace', nodeId: 'c' }, () => {});
  restarted.sendAdmin(leader, { kind: 'replace', nodeId: 'd' }, (outcome) => answers.push(outcome));

  underWay[0]?.({ ok: true });
  expect(answers).toEqual([]);
  underWay[1]?.({ ok: true });
  expect(answers).toEqual([{ ok: true }]);
});

it('receipts for accepted batches are sent periodically and together; other receipts are sent at once', () => {
  const receipts: Receipt[] = ['accepted', 'slow-down', 'accepted'];
  const heard: unknown[] = [];
  const frames: number[] = [];
  const clock = new NodeClock(new VirtualTime());
  const handlers: ForwardHandlers = {
    ...idleHandlers,
    proposals: { take: (_, receipt) => receipt(receipts.shift() ?? 'accepted') },
    requests: {
      ...idleHandlers.requests,
      receipt: (tickets, receipt) => heard.push([tickets.map(({ command }) => command.kind), receipt]),
    },
  };
  const asks: Forwarder = new Forwarder({ send: (_, packets) => pass(packets, asker, () => leads) }, clock, handlers);
  const leads: Forwarder = new Forwarder(
    {
      send: (_, packets) => {
        frames.push(packets.length);
        pass(packets, leader, () => asks);
      },
    },
    clock,
    handlers,
  );
  const ticket = (kind: 'close'): PendingRequest => ({ command: { kind, session: 1 }, number: 0, due: 0, attempts: 1 });

  for (let n = 0; n < 3; n += 1) asks.sendCommands(leader, [ticket('close')]);
  const atOnce = [...heard];
  leads.sendReceipts();
  leads.sendReceipts();

  expect(atOnce).toEqual([[['close'], 'slow-down']]);
  expect(heard).toHaveLength(3);
  expect(frames).toEqual([1, 2]);
});

it('requests whose receipts a former leader has not sent are not retained', async () => {
  const forwarder = new Forwarder({ send: () => undefined }, new NodeClock(new VirtualTime()), idleHandlers);
  const sent = Array.from({ length: 20 }, (_, session) => {
    const request: PendingRequest = { command: { kind: 'close', session }, number: 0, due: 0, attempts: 1 };
    forwarder.sendCommands(leader, [request]);
    return new WeakRef(request);
  });
  const countRetained = async (): Promise<number> => {
    await collectGarbage();
    return sent.filter((request) => request.deref() !== undefined).length;
  };
  expect(await countRetained()).toBe(20);

  forwarder.leaderChanged();

  expect(await countRetained()).toBe(0);
  // This keeps the forwarder itself alive until here.
  forwarder.sendReceipts();
});

const long = 'x'.repeat(500);

const largeRequests: Readonly<Record<string, (sequence: number) => Command>> = {
  'requests for many locks with long names': (sequence) => ({
    kind: 'acquire-all',
    session: 1,
    sequence,
    mark: 0,
    waits: true,
    owner: undefined,
    reenters: false,
    parts: Array.from({ length: 64 }, (_, at) => ({ name: `${long} ${at}`, mode: 'X', permits: 1, limit: 0 })),
  }),
  'writes of large registers': (sequence) => {
    const turn = { session: 1, sequence, mark: 0 };
    const value = 'v'.repeat(4_096);
    const request = { ...turn, kind: 'write', register: long, value, expected: undefined } as const;
    return { ...turn, kind: 'guarded', guard: { name: long, token: 1 }, request };
  },
  // Escaped quotes need twice the space.
  'orders with long reasons': (sequence) => ({
    kind: 'force-release',
    session: 1,
    sequence,
    mark: 0,
    name: '"'.repeat(500),
    token: 1,
    actor: '"'.repeat(256),
    reason: '"'.repeat(512),
  }),
};

it.each(Object.entries(largeRequests))('%s are sent in messages that a peer can parse', (_name, command) => {
  const tickets = Array.from({ length: 1_000 }, (_, at) => ({
    command: command(at + 1),
    number: 0,
    due: 0,
    attempts: 0,
  }));
  const sizes: number[] = [];
  const taken: number[] = [];
  const clock = new NodeClock(new VirtualTime());
  const handlers: ForwardHandlers = {
    ...idleHandlers,
    proposals: { take: ({ commands }) => taken.push(commands.length) },
  };
  const leads: Forwarder = new Forwarder({ send: () => {} }, clock, handlers);
  const asks = new Forwarder(
    {
      send: (_, packets) => {
        for (const packet of packets) {
          if (packet.kind !== 'forward') continue;
          sizes.push(JSON.stringify(packet.body).length);
          leads.receive(asker, packet.body);
        }
      },
    },
    clock,
    handlers,
  );

  asks.sendCommands(leader, tickets);

  expect(Math.max(...sizes)).toBeLessThan(2 * 1024 * 1024);
  expect(taken.reduce((sum, count) => sum + count, 0)).toBe(tickets.length);
});

function pass(packets: readonly Packet[], from: string, to: () => Forwarder): void {
  for (const packet of packets) if (packet.kind === 'forward') to().receive(from, packet.body);
}

it('commands follow others until the leader has sent the receipt of the last batch', () => {
  const follows: (boolean | undefined)[] = [];
  const send = (_: string, [packet]: readonly Packet[]): void => {
    if (packet?.kind === 'forward') follows.push(packet.followsOthers);
  };
  const handlers = { ...idleHandlers, requests: { ...idleHandlers.requests, receipt: () => {} } };
  const forwarder = new Forwarder({ send }, new NodeClock(new VirtualTime()), handlers);
  const batch: PendingRequest[] = [{ command: { kind: 'close', session: 1 }, number: 0, due: 0, attempts: 0 }];

  forwarder.sendCommands(leader, batch);
  forwarder.sendCommands(leader, batch);
  forwarder.receive(leader, ['receipt', 1, 0]);
  forwarder.sendCommands(leader, batch);
  forwarder.receive(leader, ['receipt', 3, 0]);
  forwarder.sendCommands(leader, batch);

  expect(follows).toEqual([false, true, true, false]);
});
