import { describe, expect, it } from 'vitest';
import { RemoteGateway } from '../../src/client/remote-gateway.ts';
import { knownLevels } from '../../src/commands/index.ts';
import type { SessionListener } from '../../src/gateway/index.ts';
import {
  type ClientMessage,
  messagesOf,
  parseClientMessage,
  type ServerMessage,
  serverTuple,
} from '../../src/protocol/index.ts';
import { encodeValue } from '../../src/transport/codec/msgpack.ts';
import { requireAddress } from '../../src/transport/errors.ts';
import type { ConnectOptions, Value } from '../../src/transport/index.ts';
import { defaultTransportLimits } from '../../src/transport/limits.ts';
import { countingRandom, VirtualClock } from '../api/virtual-clock.ts';

const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

const listener: SessionListener = {
  answered: () => {},
  beatAcknowledged: () => {},
  holdRevoked: () => {},
  revokeRequested: () => {},
  contended: () => {},
  ended: () => {},
};

const view: ServerMessage & { readonly kind: 'cluster' } = {
  kind: 'cluster',
  view: {
    nodeId: 'a',
    role: 'leader',
    isReady: true,
    isDiskLow: false,
    leader: 'a',
    members: [],
    level: knownLevels.max,
  },
};

/** A client with its connections, and the messages that it sent on the latest one. */
const setUp = ({ requireLeader = true } = {}) => {
  const warnings: string[] = [];
  const clock = new VirtualClock();
  const dialled: ConnectOptions[] = [];
  const sent: ClientMessage[] = [];
  const frames: Value[] = [];
  let isReading = true;
  const gateway = new RemoteGateway({
    endpoints: ['a:1', 'b:1'],
    clock,
    random: countingRandom(),
    logger: { ...logger, warn: (_fields, text) => void warnings.push(text) },
    label: 'client',
    insecure: true,
    clusterId: undefined,
    requireLeader,
    pingIntervalMs: 1_000,
    dial: (options) => {
      // The real function checks the address, too.
      requireAddress(options.endpoint, 'endpoint');
      dialled.push(options);
      sent.length = 0;
      const send = (frame: Value): boolean => {
        frames.push(frame);
        for (const body of messagesOf(frame) ?? []) {
          const message = parseClientMessage(body);
          if (message.kind !== 'bad') sent.push(message);
        }
        return isReading;
      };
      return { send, close: () => {} };
    },
  });
  const hear = (message: ServerMessage): void => {
    dialled.at(-1)?.handlers.receive([serverTuple(message)]);
    clock.pass(0);
  };
  /** The last node accepts the client. */
  const accept = (nodeId = 'a'): void => {
    dialled.at(-1)?.opened?.({ clusterId: 'c', nodeId, levels: knownLevels });
    hear({ ...view, view: { ...view.view, nodeId, leader: nodeId } });
  };
  const lose = (waitMs = 5_000): void => {
    dialled.at(-1)?.handlers.closed({ text: 'lost', refused: undefined });
    clock.pass(waitMs);
  };
  /** Whether the last node keeps up with the frames of the client. */
  const setReading = (reads: boolean): void => {
    isReading = reads;
    if (reads) dialled.at(-1)?.handlers.drained();
    clock.pass(0);
  };
  gateway.start(() => {});
  clock.pass(0);
  const pass = (ms: number): void => clock.pass(ms);
  const endpoints = (): readonly string[] => dialled.map(({ endpoint }) => endpoint);
  return { clock, gateway, warnings, sent, frames, endpoints, hear, accept, lose, pass, setReading };
};

it('a client that reconnects attaches its existing sessions before it opens new ones', () => {
  const { gateway, sent, hear, accept, lose } = setUp();
  accept();
  gateway.open({ nonce: '1'.repeat(32), ttlMs: 5_000, label: 'l', isHome: false }, listener, () => {});
  hear({ kind: 'opened', id: 1, session: 7 });
  gateway.open({ nonce: '2'.repeat(32), ttlMs: 5_000, label: 'l', isHome: false }, listener, () => {});

  lose();
  accept();

  expect(sent.map(({ kind }) => kind).filter((kind) => kind !== 'ping')).toEqual(['query', 'attach', 'open']);
});

it.each([
  [{ kind: 'attached', session: 8 }, ['8/1', '7/1', '8/2', '7/2', 'end']],
  [{ kind: 'ended', session: 8, end: 'expired' }, ['7/1', '7/2', 'end']],
] as const)('a client repeats the requests of all its sessions in their order, after %o', (last, expected) => {
  const { gateway, sent, hear, accept, lose, pass } = setUp();
  const submit = (session: number, sequence: number) =>
    gateway.submit({ kind: 'acquire', session, sequence, mark: 0, name: 'x', mode: 'X', waits: true });
  accept();
  for (const id of [1, 2]) {
    gateway.open({ nonce: `${id}`.repeat(32), ttlMs: 5_000, label: 'l', isHome: false }, listener, () => {});
    hear({ kind: 'opened', id, session: 6 + id });
  }
  submit(8, 1);
  submit(7, 1);
  submit(8, 2);
  lose();
  accept();
  sent.length = 0;

  hear({ kind: 'attached', session: 7 });
  submit(7, 2);
  gateway.end(7, false);
  pass(0);
  hear(last);

  const shown = sent.map((each) =>
    each.kind === 'submit' ? `${each.request.session}/${each.request.sequence}` : each.kind,
  );
  expect(shown).toEqual(expected);
});

it('a client pings a silent node once, and again only after it has heard from it', () => {
  const { gateway, sent, hear, accept, pass } = setUp();
  const pings = (): number => sent.filter(({ kind }) => kind === 'ping').length;
  accept();

  pass(4_500);
  const duringSilence = [pings(), gateway.delay?.kind];
  hear({ kind: 'pong', id: 1 });
  pass(3_000);

  expect([duringSilence, pings()]).toEqual([[1, 'silent'], 2]);
});

it('a client does not dial members that are reported with an invalid address, and continues', () => {
  const { endpoints, hear, accept, lose } = setUp();
  const wrong = ['', 'nowhere', 'b:99999', '[::1:1', 'c:1'];
  const members = wrong.map((address, at) => ({ id: `m${at}`, address }));
  accept();

  for (const { id } of members) hear({ kind: 'cluster', view: { ...view.view, leader: id, members } });
  for (let round = 0; round < 10; round += 1) lose();

  expect(new Set(endpoints())).toEqual(new Set(['a:1', 'b:1', 'c:1']));
});

it('a client registers its watches on each new stream, once its session is attached', () => {
  const { gateway, sent, hear, accept, lose } = setUp();
  const events: string[] = [];
  const contentionListener: SessionListener = {
    ...listener,
    contended: ({ name, token }) => events.push(`${name}:${token}`),
  };
  const watched = (): readonly unknown[] =>
    sent.flatMap((message) => ('hold' in message ? [[message.kind, message.session, message.hold.token]] : []));
  accept();
  gateway.open({ nonce: '1'.repeat(32), ttlMs: 5_000, label: 'l', isHome: false }, contentionListener, () => {});
  hear({ kind: 'opened', id: 1, session: 7 });
  for (const token of [1, 2]) gateway.watchHold(7, { name: 'x', token });
  gateway.unwatchHold(7, { name: 'x', token: 1 });
  gateway.unwatchHold(7, { name: 'x', token: 1 });
  hear(view);
  const first = watched();

  lose();
  gateway.watchHold(7, { name: 'y', token: 3 });
  gateway.unwatchHold(7, { name: 'z', token: 4 });
  accept();
  const before = watched();
  hear({ kind: 'attached', session: 7 });
  hear({ kind: 'contended', session: 7, hold: { name: 'y', token: 3 } });
  hear({ kind: 'contended', session: 8, hold: { name: 'y', token: 3 } });

  expect(first).toEqual([
    ['watch-hold', 7, 1],
    ['watch-hold', 7, 2],
    ['unwatch-hold', 7, 1],
  ]);
  expect(before).toEqual([]);
  expect(watched()).toEqual([
    ['watch-hold', 7, 2],
    ['watch-hold', 7, 3],
  ]);
  expect(events).toEqual(['y:3']);
});

it.each([
  [true, ['l:1']],
  [false, []],
])(
  'a client with requireLeader %s, served by a follower with a full disk, then dials %j',
  (requireLeader, expected) => {
    const { endpoints, hear, accept } = setUp({ requireLeader });
    accept();
    const before = endpoints().length;

    hear({
      kind: 'cluster',
      view: { ...view.view, isDiskLow: true, leader: 'l', members: [{ id: 'l', address: 'l:1' }] },
    });

    expect(endpoints().slice(before)).toEqual(expected);
  },
);

it('a client dials a second endpoint in parallel if the first is silent, but not if it answers', () => {
  const { endpoints, hear, pass } = setUp();
  const first = endpoints();
  pass(250);
  const second = endpoints();
  hear({ kind: 'cluster', view: { ...view.view, isReady: false } });
  pass(900);

  expect(first).toHaveLength(1);
  expect(new Set(second)).toEqual(new Set(['a:1', 'b:1']));
  expect(endpoints()).toEqual(second);
});

it('a client does not wait for a node that follows a leader and is still not ready', () => {
  const { endpoints, hear, pass } = setUp();
  hear({ kind: 'cluster', view: { ...view.view, role: 'follower', leader: 'b', isReady: false } });
  pass(250);
  expect(endpoints()).toHaveLength(2);
});

/** A client with the open session 7. */
const withSession = () => {
  const client = setUp();
  const answers: unknown[] = [];
  client.accept();
  const request = { nonce: '1'.repeat(32), ttlMs: 5_000, label: 'l', isHome: false };
  client.gateway.open(request, { ...listener, answered: (_, answer) => answers.push(answer) }, () => {});
  client.hear({ kind: 'opened', id: 1, session: 7 });
  client.frames.length = 0;
  return { ...client, answers };
};

it('a client sends a heartbeat at once, because the event loop may be blocked before the end of its turn', () => {
  const { gateway, frames } = withSession();
  gateway.beat(7, 1);
  expect(frames).toEqual([[['beat', 7, 1]]]);
});

it('a client sends no heartbeat before its session is attached, and then the one that was due', () => {
  const { gateway, sent, hear, accept, lose } = withSession();
  const beats = () => sent.flatMap((message) => (message.kind === 'beat' ? [message.counter] : []));
  lose();
  gateway.beat(7, 1);
  accept();
  gateway.beat(7, 2);
  const before = beats();

  hear({ kind: 'attached', session: 7 });

  expect([before, beats()]).toEqual([[], [2]]);
});

it('a client repeats a request within the time that an overloaded node names', () => {
  const { gateway, sent, hear, pass } = withSession();
  gateway.submit({ kind: 'acquire', session: 7, sequence: 1, mark: 0, name: 'x', mode: 'X', waits: true });
  const requests = () => sent.filter(({ kind }) => kind === 'submit').length;

  hear({ kind: 'later', session: 7, sequence: 1, retryAfterMs: 2_000 });
  pass(990);
  const early = requests();
  pass(1_020);

  expect([early, requests()]).toEqual([1, 2]);
});

it('a client does not repeat a postponed request while its cancel is unanswered', () => {
  const { gateway, sent, hear, pass } = withSession();
  gateway.submit({ kind: 'acquire', session: 7, sequence: 1, mark: 0, name: 'x', mode: 'X', waits: true });
  gateway.submit({ kind: 'cancel', session: 7, sequence: 2, mark: 0, target: 1 });
  const requests = () => sent.flatMap((message) => (message.kind === 'submit' ? [message.request.sequence] : []));

  hear({ kind: 'later', session: 7, sequence: 1, retryAfterMs: 500 });
  pass(1_500);
  const meanwhile = requests();
  // This answer does not tell the outcome of the request.
  hear({ kind: 'answer', session: 7, sequence: 2, answer: { kind: 'stale' } });
  pass(500);

  expect([meanwhile, requests()]).toEqual([
    [1, 2],
    [1, 2, 1],
  ]);
});

/** A client that has closed its session after 300 requests, of which its slow connection has taken one frame. */
function closingBehindRequests() {
  const { gateway, sent, setReading } = withSession();
  setReading(false);
  sent.length = 0;
  for (let sequence = 1; sequence <= 300; sequence += 1) {
    gateway.submit({ kind: 'release', session: 7, sequence, mark: 0, name: 'x', token: sequence });
  }
  gateway.end(7, false);
  return { gateway, sent, setReading };
}

it('the close of a session is still sent if the client stops waiting for a slow connection', () => {
  const { gateway, sent } = closingBehindRequests();

  gateway.close();

  expect(sent.map(({ kind }) => kind)).toEqual([...Array(256).fill('submit'), 'end']);
});

it('the close of a session does not overtake requests that wait for a slow connection', () => {
  const { sent, setReading } = closingBehindRequests();

  setReading(true);

  expect(sent.map(({ kind }) => kind)).toEqual([...Array(300).fill('submit'), 'end']);
});

it('a client sends no frame above the limit of the transport, however large its requests are', () => {
  const { gateway, frames, pass } = withSession();
  const name = (at: number): string => String(at).padEnd(512, 'x');
  const options = { metadata: 'm'.repeat(1_024) };
  for (const [round, length] of [16, 64].entries()) {
    const parts = Array.from({ length }, (_, at) => ({ name: name(at), mode: 'X', permits: 1, limit: 0 }) as const);
    const body = { kind: 'acquire-all', waits: true, owner: 'o'.repeat(256), reenters: false, parts, options } as const;
    for (let at = 1; at <= 256; at += 1) gateway.submit({ ...body, session: 7, sequence: 256 * round + at, mark: 0 });
  }
  pass(0);
  const bytesMax = Math.max(...frames.map((frame) => encodeValue(frame).length));
  expect(bytesMax).toBeLessThan(defaultTransportLimits.messageBytesMax);
});

it('a client sends no query and no administrative request at which a node would end the stream', () => {
  const { gateway, frames, pass } = withSession();
  const outcomes: unknown[] = [];
  gateway.query({ kind: 'inspect', name: 'x'.repeat(601), consistency: 'local' }, (outcome) => outcomes.push(outcome));
  gateway.administer({ kind: 'replace', nodeId: 'x'.repeat(65) }, (outcome) => outcomes.push(outcome));
  pass(0);
  const refused = { ok: false, failure: { code: 'INVALID_ARGUMENT' } };
  expect(outcomes).toMatchObject([refused, refused]);
  expect(frames).toEqual([]);
});

it('a client does not repeat a request that has ended a stream', () => {
  const { gateway, frames, answers, hear, accept, lose } = withSession();
  const acquire = { kind: 'acquire', session: 7, mark: 0, mode: 'X', waits: true } as const;
  gateway.submit({ ...acquire, sequence: 1, name: '' });
  gateway.submit({ ...acquire, sequence: 2, name: 'x' });
  lose();
  accept();
  frames.length = 0;
  hear({ kind: 'attached', session: 7 });
  const repeated = frames.flatMap((frame) => messagesOf(frame) ?? []).map(parseClientMessage);
  expect(repeated).toMatchObject([{ request: { name: 'x' } }]);
  expect(answers).toEqual([{ kind: 'denied', text: expect.stringContaining('its name is empty') }]);
});

it.each([
  ['gives up a silent link within a second', false],
  ['keeps a link that answers', true],
])('after a long pause, a client %s', (_, isAnswered) => {
  const { clock, gateway, hear, pass } = withSession();
  clock.block(15_000);
  pass(100);
  if (isAnswered) hear({ kind: 'pong', id: 1 });
  pass(900);
  expect(gateway.isConnected).toBe(isAnswered);
});

describe('a client whose connections end while it repeats its requests', () => {
  function withRequests(count: number) {
    const client = setUp();
    const { gateway, hear, accept, lose } = client;
    accept();
    gateway.open({ nonce: '1'.repeat(32), ttlMs: 5_000, label: 'l', isHome: false }, listener, () => {});
    hear({ kind: 'opened', id: 1, session: 7 });
    const body = { kind: 'acquire', name: 'n'.repeat(500), mode: 'X', waits: true } as const;
    for (let sequence = 1; sequence <= count; sequence += 1) gateway.submit({ ...body, session: 7, sequence, mark: 0 });
    const queued = (sequence: number): void =>
      hear({ kind: 'answer', session: 7, sequence, answer: { kind: 'queued' } });
    /** On each new connection, this request is the last that is answered. */
    const reconnect = (times: number, lastAnswered: number, { nodes = ['a'], gapMs = 500 } = {}): void => {
      for (let done = 0; done < times; done += 1) {
        lose(gapMs);
        accept(nodes[done % nodes.length]);
        hear({ kind: 'attached', session: 7 });
        queued(lastAnswered);
      }
    };
    return { ...client, queued, reconnect };
  }

  it('names the limit of a proxy in one warning, and refuses acquires until all requests get through', () => {
    const { gateway, warnings, queued, reconnect } = withRequests(600);
    const text = expect.stringMatching(/600 open requests of about 3\d\d KiB.*client_max_body_size 0/);

    reconnect(3, 400);
    expect(gateway.refusal()).toBeUndefined();
    reconnect(3, 400);
    expect([gateway.refusal(), gateway.delay]).toEqual(Array(2).fill({ code: 'CONNECTION', text }));
    expect(warnings).toEqual([text]);
    queued(600);
    expect([gateway.refusal(), gateway.delay]).toEqual([undefined, undefined]);
  });

  it.each([
    ['its requests are small', 10, 5, {}],
    ['all were answered each time', 600, 600, {}],
    ['one node after another fails', 600, 400, { nodes: ['a', 'b', 'c'] }],
    ['its node fails again and again', 600, 400, { gapMs: 6_000 }],
  ])('blames no proxy if %s', (_why, count, lastAnswered, course) => {
    const { gateway, warnings, reconnect } = withRequests(count);

    reconnect(7, lastAnswered, course);

    expect([gateway.refusal(), warnings]).toEqual([undefined, []]);
  });
});
