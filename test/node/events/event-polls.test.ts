import { expect, it } from 'vitest';
import { decodeEvents } from '../../../src/api/queries/events.ts';
import { type EventPosition, type EventsPage, wholeEntry } from '../../../src/gateway/index.ts';
import { defaultPageLimits } from '../../../src/gateway/index.ts';
import { EventBuffer } from '../../../src/node/events/event-buffer.ts';
import { EventPolls } from '../../../src/node/events/event-polls.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { testSeed } from '../../seed.ts';

const start = { index: 0, place: wholeEntry };

class Node {
  readonly clock = new VirtualClock();
  readonly names: string[] = [];
  readonly #buffer = new EventBuffer(0, { eventsMax: 32_768, bytesMax: 16 * 1024 * 1024 });
  readonly #polls = new EventPolls(this.clock);

  /** Applies one log entry with so many grants. */
  grant(count: number, prefix: string): void {
    const index = this.#buffer.head.index + 1;
    this.#buffer.enter(index);
    for (let at = 0; at < count; at += 1) {
      const name = `${prefix}${this.names.length}`;
      this.#buffer.add({ kind: 'granted', name, session: 1, token: this.names.push(name) }, 0);
    }
    this.#buffer.reached(index);
  }

  /** Starts a reader. The list grows with each page that it gets. */
  read(prefix: string, roundTripMs: number): readonly EventsPage[] {
    const pages: EventsPage[] = [];
    const ask = (after: EventPosition): void =>
      this.#polls.ask({ kind: 'events', prefix, after, pageBytes: 2 ** 20 }, this.#buffer, (outcome) => {
        const page = decodeEvents(outcome.ok ? outcome.value : undefined);
        if (!('events' in page)) throw new Error('events were lost');
        pages.push(page);
        this.clock.after(roundTripMs, () => ask(page.next));
      });
    ask(start);
    return pages;
  }
}

const namesIn = (pages: readonly EventsPage[]): readonly string[] =>
  pages.flatMap(({ events }) => events.map((event) => ('name' in event ? event.name : '')));

const isLong = ({ events }: EventsPage): boolean => events.length > defaultPageLimits.events;

it('a reader gets 10,000 events in five round trips', () => {
  const node = new Node();
  node.grant(10_000, 'row/');

  const pages = node.read('', 20);
  node.clock.pass(99);

  expect(namesIn(pages)).toEqual(node.names);
});

it('a page of large events is not long', () => {
  const node = new Node();
  node.grant(1_000, 'x'.repeat(500));

  const pages = node.read('', 20);
  node.clock.pass(1);

  expect(pages.map(({ events }) => events.length)).toEqual([defaultPageLimits.events]);
});

it('of the readers that are answered together, only one gets a long page', () => {
  const node = new Node();
  node.grant(1_000, 'row/');

  const readers = [1, 2, 3].map(() => node.read('', 20));
  node.clock.pass(1);

  expect(readers.flat().map(isLong)).toEqual([true, false, false]);
});

it('a poll that has waited gets an ordinary page', () => {
  const node = new Node();
  const pages = node.read('', 20);

  node.grant(1_000, 'row/');

  expect(pages.map(isLong)).toEqual([false]);
});

it('readers get each event once and in order, from any mix of long and ordinary pages', () => {
  const random = new RandomStream(testSeed, 'pages');
  const node = new Node();
  const readers = ['', 'a', 'b'].map((prefix) => ({ prefix, pages: node.read(prefix, random.int(1, 20)) }));

  for (let entry = 0; entry < 20; entry += 1) {
    node.grant(random.int(1, 1_500), random.pick(['a', 'b']).repeat(random.int(1, 100)));
    node.clock.pass(random.int(0, 30));
  }
  node.clock.pass(3_000);

  for (const { prefix, pages } of readers) {
    expect(namesIn(pages)).toEqual(node.names.filter((name) => name.startsWith(prefix)));
  }
  expect(readers.flatMap(({ pages }) => pages.filter(isLong)).length).toBeGreaterThan(0);
});
