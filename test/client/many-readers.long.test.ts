import { expect, it } from 'vitest';
import { decodeEvents } from '../../src/api/queries/events.ts';
import { RemoteQueries } from '../../src/client/remote-queries.ts';
import { knownLevels } from '../../src/commands/index.ts';
import { type EventPosition, wholeEntry } from '../../src/gateway/index.ts';
import { EventBuffer } from '../../src/node/events/event-buffer.ts';
import { EventPolls } from '../../src/node/events/event-polls.ts';
import { type ClientMessage, clientTuple, parseClientMessage } from '../../src/protocol/index.ts';
import { RandomStream } from '../../src/testing/index.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { testSeed } from '../seed.ts';

interface Reader {
  readonly names: string[];
  readonly stop: AbortController;
  hasLostEvents: boolean;
}

/** The queries of a client, and the events of its node, in virtual time. */
class Client {
  readonly clock = new VirtualClock();
  /** The names of all grants. */
  readonly granted: string[] = [];
  readonly counts = { polls: 0, shortened: 0, mostAtNode: 0, longestDelayMs: 0 };
  readonly #grantedAt = new Map<string, number>();
  readonly #buffer = new EventBuffer(0, { eventsMax: 1_024, bytesMax: 2 ** 24 });
  readonly #polls = new EventPolls(this.clock);
  readonly #queries: RemoteQueries;
  readonly #roundTripMs: number;
  #link = { open: 0 };

  constructor(roundTripMs: number) {
    this.#roundTripMs = roundTripMs;
    let ids = 0;
    const connection = {
      send: (message: ClientMessage) => this.#send(message),
      isConnected: true,
      levels: knownLevels,
      failure: { code: 'CONNECTION', text: 'nobody' },
    } as const;
    this.#queries = new RemoteQueries({ clock: this.clock, connection, takeId: () => ++ids });
  }

  grant(prefix: string): void {
    const name = `${prefix}${this.granted.length}`;
    const index = this.granted.push(name);
    this.#grantedAt.set(name, this.clock.now());
    this.#buffer.enter(index);
    this.#buffer.add({ kind: 'granted', name, session: 1, token: index }, 0);
    this.#buffer.reached(index);
  }

  read(prefix: string): Reader {
    const reader: Reader = { names: [], stop: new AbortController(), hasLostEvents: false };
    const ask = (after: EventPosition, followsPage = false): void =>
      this.#queries.ask(
        { kind: 'events', prefix, after, followsPage },
        (outcome) => {
          if (!outcome.ok) return;
          const page = decodeEvents(outcome.value);
          reader.hasLostEvents = !('events' in page);
          if (!('events' in page)) return;
          for (const event of page.events) if ('name' in event) this.#deliver(reader, event.name);
          ask(page.next, true);
        },
        reader.stop.signal,
      );
    ask({ index: 0, place: wholeEntry });
    return reader;
  }

  /** The answers of the former link never arrive. */
  reconnect(): void {
    this.#link = { open: 0 };
    this.#queries.connected();
  }

  #deliver(reader: Reader, name: string): void {
    reader.names.push(name);
    const delayMs = this.clock.now() - (this.#grantedAt.get(name) ?? 0);
    this.counts.longestDelayMs = Math.max(this.counts.longestDelayMs, delayMs);
  }

  #send(sent: ClientMessage): boolean {
    const message = parseClientMessage(clientTuple(sent));
    if (message.kind !== 'query' || message.query.kind !== 'events') throw new Error(`unexpected: ${message.kind}`);
    const [link, id, query] = [this.#link, message.id, message.query];
    link.open += 1;
    this.counts.polls += 1;
    this.counts.mostAtNode = Math.max(this.counts.mostAtNode, link.open);
    if (query.waitMs !== undefined) this.counts.shortened += 1;
    this.#polls.ask(query, this.#buffer, (outcome) =>
      this.clock.after(this.#roundTripMs, () => {
        link.open -= 1;
        if (link !== this.#link || !outcome.ok) return;
        const { value, appliedIndex } = outcome;
        this.#queries.answered({ kind: 'result', id, json: JSON.stringify(value), appliedIndex });
      }),
    );
    return true;
  }
}

const readAll = (client: Client, count: number): readonly Reader[] =>
  Array.from({ length: count }, (_, at) => client.read(`${at}/`));

it('240 readers of one client miss nothing while the node keeps the events of 10 s', () => {
  const client = new Client(20);
  const readers = readAll(client, 240);

  for (let at = 0; at < 3_000; at += 1) {
    client.grant('0/');
    client.clock.pass(10);
  }
  client.clock.pass(3_000);

  expect(readers.filter(({ hasLostEvents }) => hasLostEvents)).toEqual([]);
  expect(readers[0]?.names).toEqual(client.granted);
});

it.each([24, 25, 240, 1_000])('each of %i readers without events polls about every 2 s', (count) => {
  const client = new Client(2);
  readAll(client, count);

  client.clock.pass(60_000);

  expect(client.counts.polls / count / 30).toBeCloseTo(1, 0.5);
});

it('24 readers ask for no shorter wait', () => {
  const client = new Client(2);
  readAll(client, 24);

  client.clock.pass(10_000);

  expect(client.counts).toMatchObject({ shortened: 0, mostAtNode: 24 });
});

it('any number of readers get each event once and soon, while others end and the connection changes', () => {
  const random = new RandomStream(testSeed, 'readers');
  const reached = { shortened: 0, ended: 0, reconnects: 0 };
  for (let run = 0; run < 30; run += 1) {
    const [count, roundTripMs] = [1 + (random.u32() % 300), random.u32() % 50];
    const client = new Client(roundTripMs);
    const readers = readAll(client, count);
    const reconnectsAt = random.u32() % 400;

    for (let step = 0; step < 300; step += 1) {
      for (let at = random.u32() % 10; at > 0; at -= 1) client.grant(`${random.u32() % (at === 1 ? count : 3)}/`);
      if (random.u32() % 3 === 0) readers[random.u32() % count]?.stop.abort();
      if (step === reconnectsAt) client.reconnect();
      client.clock.pass(100);
    }
    client.clock.pass(8_000);

    const expected = (at: number) => client.granted.filter((name) => name.startsWith(`${at}/`));
    for (const [at, { stop, names, hasLostEvents }] of readers.entries()) {
      if (stop.signal.aborted) reached.ended += 1;
      else expect({ names, hasLostEvents }).toEqual({ names: expected(at), hasLostEvents: false });
    }
    // The first polls wait the full time, and so may those that are sent again.
    expect(client.counts.longestDelayMs).toBeLessThan(6_000 + 2 * roundTripMs * Math.ceil(count / 24));
    expect(client.counts.mostAtNode).toBeLessThanOrEqual(25);
    reached.shortened += client.counts.shortened;
    if (reconnectsAt < 300) reached.reconnects += 1;
  }

  expect(Math.min(...Object.values(reached))).toBeGreaterThan(5);
});
