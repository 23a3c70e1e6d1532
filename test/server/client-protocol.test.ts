import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { knownLevels } from '../../src/commands/index.ts';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { systemClock } from '../../src/platform/index.ts';
import {
  type ClientMessage,
  clientTuple,
  messagesOf,
  parseClientMessage,
  parseServerMessage,
  serverTuple,
} from '../../src/protocol/index.ts';
import { LockService } from '../../src/server/index.ts';
import { SimulatedCluster } from '../../src/testing/index.ts';
import { RealTimeControl } from '../../src/testing/real-time.ts';
import {
  type ClientChannel,
  connectClient,
  GrpcTransport,
  type PeerHandlers,
  type Value,
} from '../../src/transport/index.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { quick } from '../support/quick.ts';
import { StreamHarness } from './stream-harness.ts';

let directory: TemporaryDirectory;
let node: HoldfastNode;
beforeAll(async () => {
  directory = temporaryDirectory();
  node = await Holdfast.open({ ...quick, dataDir: directory.path, listen: '127.0.0.1:0' });
});
afterAll(async () => {
  await node.close();
  directory.remove();
});

const eventually = <T>(check: () => T) => expect.poll(check, { interval: 10 });

/** A client that can send any message. */
class RawClient {
  readonly heard: Value[] = [];
  readonly #channel: ClientChannel;
  isClosed = false;

  constructor() {
    this.#channel = connectClient({
      endpoint: node.status().members[0]?.address ?? '',
      hello: { clusterId: undefined, label: 'raw', requireLeader: true, levels: knownLevels },
      clock: systemClock,
      insecure: false,
      handlers: {
        receive: (frame) => this.heard.push(...(messagesOf(frame) ?? [])),
        drained: () => undefined,
        closed: () => {
          this.isClosed = true;
        },
      },
    });
  }

  say(message: ClientMessage): this {
    return this.sayRaw(clientTuple(message));
  }

  sayRaw(body: Value): this {
    this.#channel.send([body]);
    return this;
  }

  close(): void {
    this.#channel.close();
  }

  /** The received messages of one kind. */
  of(kind: string): readonly Value[] {
    return this.heard.filter((body) => Array.isArray(body) && body[0] === kind);
  }

  async open(nonce: string): Promise<number> {
    this.say({ kind: 'open', id: 1, nonce, ttlMs: 5_000, label: 'raw' });
    await eventually(() => this.of('opened').length).toBe(1);
    const opened = parseServerMessage(this.of('opened')[0]);
    return opened.kind === 'opened' ? opened.session : 0;
  }
}

const nonce = (digit: string): string => digit.repeat(32);

const acquire = (session: number, sequence: number, name: string): ClientMessage => ({
  kind: 'submit',
  request: { kind: 'acquire', session, sequence, mark: 0, name, mode: 'X', waits: true },
});

describe('a client that accepts any node', () => {
  it('gets the reason from a node that has failed', async () => {
    const [port = 0] = await freePorts(1);
    const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };
    const realTime = new RealTimeControl();
    onTestFinished(() => realTime.close());
    const cluster = new SimulatedCluster(['f'], { time: realTime.time });
    const node = cluster.start('f');
    cluster.disks.get('f')?.failNext({ kind: 'write', error: new Error('its disk has failed'), reachesDisk: false });
    await eventually(() => node.status().role).toBe('failed');
    const nobody: PeerHandlers = {
      hello: () => {
        throw new Error('no peer is dialled here');
      },
      judge: () => ({ code: 'NOT_READY', text: 'no peers here' }),
      inquiry: () => undefined,
      answer: () => {},
      receive: () => {},
      linkUp: () => {},
      linkDown: () => {},
      refused: () => {},
    };
    const transport = new GrpcTransport({
      listen: `127.0.0.1:${port}`,
      selfNodeId: 'f',
      handlers: nobody,
      clients: new LockService({ clock: systemClock, logger, node: () => node }),
      clock: systemClock,
      logger,
      insecure: false,
    });
    await transport.listen();
    const client = await Holdfast.connect({ endpoints: [`127.0.0.1:${port}`], requireLeader: false });

    const refused = { code: 'BACKEND', message: expect.stringContaining('its disk has failed') };

    await expect(client.acquireLock('x', { timeout: 20_000 })).rejects.toMatchObject(refused);
    await client.close();
    await transport.close();
  });
});

describe('the client protocol', () => {
  it('decodes the messages that it encodes', () => {
    const messages: readonly ClientMessage[] = [
      { kind: 'open', id: 1, nonce: nonce('a'), ttlMs: 5_000, label: 'l' },
      { kind: 'attach', session: 3, nonce: nonce('a') },
      acquire(3, 1, 'x'),
      { kind: 'forget', session: 3, sequence: 1 },
      { kind: 'beat', session: 3, counter: 9 },
      { kind: 'end', session: 3 },
      { kind: 'abandon', session: 3 },
      { kind: 'query', id: 2, query: { kind: 'list', prefix: '', limit: 5, after: undefined, consistency: 'local' } },
      { kind: 'query', id: 2, query: { kind: 'status' } },
      { kind: 'replace', id: 4, nodeId: 'b' },
      { kind: 'admin', id: 6, request: { kind: 'level' } },
      { kind: 'admin', id: 7, request: { kind: 'tokens', above: 2 ** 52 } },
      { kind: 'admin', id: 8, request: { kind: 'add', nodeIds: ['d', 'e'], role: 'observer' } },
      { kind: 'admin', id: 9, request: { kind: 'remove', nodeIds: ['d'], force: false } },
      { kind: 'admin', id: 10, request: { kind: 'resize', voters: 5 } },
      { kind: 'admin', id: 11, request: { kind: 'leave', nodeId: 'd' } },
      {
        kind: 'admin',
        id: 12,
        request: { kind: 'policy', hasAutoVoters: true, replacesDead: undefined, deadAfterMs: 60_000 },
      },
      { kind: 'ping', id: 5 },
    ];

    expect(messages.map((message) => parseClientMessage(clientTuple(message)))).toEqual(messages);
  });

  it('decodes every answer', () => {
    const answers = [
      { kind: 'queued' },
      { kind: 'granted', token: 5, grantedAt: 1.5 },
      { kind: 'already-granted', token: 5 },
      { kind: 'limit-exceeded', limit: 'locks', max: 3 },
      { kind: 'session-expired' },
    ] as const;
    const messages = answers.map((answer) => ({ kind: 'answer', session: 1, sequence: 2, answer }) as const);

    expect(messages.map((message) => parseServerMessage(serverTuple(message)))).toEqual(messages);
  });

  it('never throws on arbitrary input, from either side', async () => {
    const leaf = fc.oneof(
      fc.string(),
      fc.integer(),
      fc.double(),
      fc.boolean(),
      fc.constant(null),
      fc.constant(undefined),
    );
    const kinds = fc.constantFrom('open', 'attach', 'submit', 'beat', 'query', 'answer', 'cluster', 'failed', 'result');
    const body = fc.oneof(
      leaf,
      fc.tuple(kinds, leaf, leaf, leaf),
      fc.tuple(kinds, leaf, fc.array(leaf)),
      fc.array(leaf),
    );

    await fc.assert(
      fc.property(body, (value) => {
        expect(() => parseClientMessage(value)).not.toThrow();
        expect(() => parseServerMessage(value)).not.toThrow();
      }),
    );
  });

  it.each<readonly [string, Value]>([
    ['no message', 'hello'],
    ['an unknown kind', ['destroy', 1]],
    ['a field too many', ['ping', 1, 2]],
    ['a command that only nodes give', ['submit', [4, 1, 1]]],
    ['a name that is none', ['submit', [5, 1, 1, 0, '', 'X', true]]],
    ['a nonce that is none', ['open', 1, 'zz', 5_000, 'l']],
    ['a TTL of ten years', ['open', 1, nonce('b'), 315_360_000_000, 'l']],
  ])('ends the stream of a client that sends %s, and keeps serving other clients', async (_, body) => {
    const client = new RawClient();
    const neighbour = new RawClient();
    await eventually(() => [client.of('cluster').length * neighbour.of('cluster').length]).toEqual([1]);

    client.sayRaw(body);
    await eventually(() => client.isClosed).toBe(true);
    neighbour.say({ kind: 'ping', id: 7 });

    await eventually(() => neighbour.of('pong')).toEqual([['pong', 7]]);
    neighbour.close();
  });

  it('lets a stream use only sessions whose nonce it knows', async () => {
    const owner = new RawClient();
    const session = await owner.open(nonce('1'));
    owner.say(acquire(session, 1, 'mine'));
    await eventually(() => owner.of('answer').length).toBe(1);
    const thief = new RawClient();
    await eventually(() => thief.of('cluster').length).toBe(1);

    thief.say({ kind: 'attach', session, nonce: nonce('2') });
    await eventually(() => thief.of('ended')).toEqual([['ended', session, 'unknown']]);
    const { fencingToken } = { fencingToken: (await node.inspect('mine')).holders[0]?.token ?? 0 };
    thief
      .say({
        kind: 'submit',
        request: { kind: 'release', session, sequence: 2, mark: 0, name: 'mine', token: fencingToken },
      })
      .say({ kind: 'end', session })
      .say({ kind: 'ping', id: 1 });
    await eventually(() => thief.of('pong').length).toBe(1);

    expect((await node.inspect('mine')).holders).toHaveLength(1);
    expect(owner.of('ended')).toEqual([]);
    owner.close();
    thief.close();
  });

  it('resumes a session on another stream, and repeats the original answer', async () => {
    const first = new RawClient();
    const session = await first.open(nonce('3'));
    first.say(acquire(session, 1, 'carried'));
    await eventually(() => first.of('answer').length).toBe(1);
    first.close();
    const second = new RawClient();

    second.say({ kind: 'attach', session, nonce: nonce('3') });
    await eventually(() => second.of('attached').length).toBe(1);
    second.say(acquire(session, 1, 'carried'));

    await eventually(() => second.of('answer')).toEqual(first.of('answer'));
    second.close();
  });

  it('forwards only the newest of a flood of heartbeats', async () => {
    const client = new RawClient();
    const session = await client.open(nonce('4'));

    for (let counter = 1; counter <= 500; counter += 1) client.say({ kind: 'beat', session, counter });

    await eventually(() => client.of('beat').at(-1)).toEqual(['beat', session, 500]);
    expect(client.of('beat').length).toBeLessThan(100);
    client.close();
  });

  it('refuses queries beyond the limit of open queries for one client', () => {
    const { clock, stream, sent } = new StreamHarness();

    for (let id = 1; id <= 70; id += 1) {
      stream.receive([clientTuple({ kind: 'query', id, query: { kind: 'sessions', consistency: 'linearizable' } })]);
    }
    clock.pass(0);

    expect(sent).toHaveLength(70 - 64);
    expect(sent[0]).toEqual(['failed', 65, 'OVERLOADED', expect.any(String)]);
  });
});
