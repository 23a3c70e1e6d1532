import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/platform/index.ts';
import { AcceptQueue } from '../../../src/testing/accept-queue.ts';
import { clientDial } from '../../../src/testing/client-network.ts';
import { NodeClock, VirtualTime } from '../../../src/testing/index.ts';
import { refusalCodes } from '../../../src/transport/codec/handshake.ts';
import {
  type ClientAcceptor,
  type ClientChannel,
  type ClientChannelHandlers,
  type ConnectOptions,
  connectClient,
  type Refused,
} from '../../../src/transport/index.ts';
import { TestNode, Waitable } from '../node.ts';

// What clients and src/server rely on, on real connections and in the simulator.

type Options = Omit<ConnectOptions, 'endpoint' | 'clock'>;

interface Network {
  dial(options: Options): ClientChannel;
  until(condition: () => boolean): Promise<void>;
  /** Afterwards nobody listens. */
  close(): Promise<void>;
}

async function real(clients: ClientAcceptor, events: Waitable): Promise<Network> {
  const node = await new TestNode('a', { clients }).start();
  return {
    dial: (options) => connectClient({ ...options, endpoint: node.address, clock: systemClock, dialTimeoutMs: 10_000 }),
    until: async (condition) => void (await events.until(condition)),
    close: () => node.transport.close(),
  };
}

function simulated(service: ClientAcceptor, isCut: (from: string) => boolean = () => false): Network {
  const time = new VirtualTime();
  const clock = new NodeClock(time);
  const nodeClock = new NodeClock(time);
  const queue = new AcceptQueue(nodeClock);
  const node = { host: 'a', clock: nodeClock, queue, service, clients: new Set<() => void>(), isAlive: true };
  const processAt = (): typeof node | undefined => (node.isAlive ? node : undefined);
  const dial = clientDial({ time, processAt, isCut, delayMs: () => 1 }, 'client', clock);
  return {
    dial: (options) => dial({ ...options, endpoint: 'a:1', clock }),
    until: async (condition) => void time.until(condition, 10_000, 'the condition holds'),
    close: async () => {
      node.isAlive = false;
    },
  };
}

/** Both ends of the streams to one node, with everything that happens to them, in order. */
class Streams extends Waitable implements ClientAcceptor {
  readonly atClient: unknown[] = [];
  readonly atNode: unknown[] = [];
  refusal: Refused | undefined;
  accepted: (channel: ClientChannel) => void = () => {};

  accept(_hello: unknown, channel: ClientChannel): ReturnType<ClientAcceptor['accept']> {
    if (this.refusal !== undefined) return this.refusal;
    this.accepted(channel);
    return { hello: { clusterId: 'c1', nodeId: 'a' }, handlers: this.#handlers(this.atNode) };
  }

  get options(): Options {
    return {
      hello: { clusterId: undefined, label: 'worker', requireLeader: true },
      handlers: this.#handlers(this.atClient),
      insecure: false,
      opened: () => this.#note(this.atClient, 'opened'),
    };
  }

  #handlers(events: unknown[]): ClientChannelHandlers {
    return {
      receive: (body) => this.#note(events, body),
      drained: () => {},
      closed: ({ refused }) => this.#note(events, refused ?? 'closed'),
    };
  }

  #note(events: unknown[], event: unknown): void {
    events.push(event);
    this.happened();
  }
}

describe.each([
  ['gRPC', (streams: Streams) => real(streams, streams)],
  ['the simulated network', async (streams: Streams) => simulated(streams)],
])('a client stream on %s', (_, open) => {
  let network: Network | undefined;
  afterEach(() => network?.close());

  const begin = async (): Promise<Network & { readonly streams: Streams }> => {
    const streams = new Streams();
    network = await open(streams);
    return { ...network, streams };
  };

  it('opens before anything is received, and delivers what both sides sent before it closes', async () => {
    const { streams, dial, until } = await begin();
    streams.accepted = (channel) => channel.send('early answer');
    const channel = dial(streams.options);

    channel.send('early');
    await until(() => streams.atClient.length === 2);
    channel.send('last');
    channel.close();
    const isAcceptedAfterClose = channel.send('late');
    await until(() => streams.atClient.includes('closed') && streams.atNode.includes('closed'));

    expect(streams.atClient).toEqual(['opened', 'early answer', 'closed']);
    expect(streams.atNode).toEqual(['early', 'last', 'closed']);
    expect(isAcceptedAfterClose).toBe(false);
  });

  it('ends with each refusal, repeated or not, and delivers nothing', async () => {
    const { streams, dial, until } = await begin();
    const refusals = ['NOT_READY' as const, 'NOT_READY' as const, ...Object.values(refusalCodes)].map((code) => ({
      code,
      text: `because of ${code}`,
    }));

    for (const [at, refusal] of refusals.entries()) {
      streams.refusal = refusal;
      dial(streams.options).send('early');
      await until(() => streams.atClient.length > at);
    }

    expect([streams.atClient, streams.atNode]).toEqual([refusals, []]);
  });

  it('discards its messages if it is closed before it has opened', async () => {
    const { streams, dial, until } = await begin();
    const abandoned = dial(streams.options);

    abandoned.send('discarded');
    abandoned.close();
    await until(() => streams.atClient.length > 0);
    dial(streams.options).send('kept');
    await until(() => streams.atNode.includes('kept'));

    expect(streams.atClient).toEqual(['closed', 'opened']);
    expect(streams.atNode).not.toContain('discarded');
  });

  it('ends without a refusal if nobody listens', async () => {
    const { streams, dial, until, close } = await begin();
    await close();

    dial(streams.options);
    const duringCall = [...streams.atClient];
    await until(() => streams.atClient.length > 0);

    expect([duringCall, streams.atClient]).toEqual([[], ['closed']]);
  });
});

describe('a simulated client stream', () => {
  it('keeps the order of messages when a cut ends', async () => {
    const streams = new Streams();
    let lost = 0;
    const { dial, until } = simulated(streams, () => streams.atClient.length > 0 && lost++ === 0);
    const channel = dial(streams.options);
    await until(() => streams.atClient.length > 0);

    for (const body of ['first', 'second']) channel.send(body);
    await until(() => streams.atNode.length === 2);

    expect(streams.atNode).toEqual(['first', 'second']);
  });

  it('ends at both sides after the time limit if the answer of the node is lost', async () => {
    const streams = new Streams();
    const { dial, until } = simulated(streams, (from) => from === 'a');

    dial(streams.options);
    await until(() => streams.atNode.length > 0);

    expect([streams.atClient, streams.atNode]).toEqual([['closed'], ['closed']]);
  });
});
