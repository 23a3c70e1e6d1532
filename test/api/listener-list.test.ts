import { expect, it } from 'vitest';
import { ListenerList } from '../../src/api/event-source.ts';
import { silentLogger } from '../../src/platform/index.ts';

it('tells each listener once of an event that was emitted for good, whenever it was added', async () => {
  const list = new ListenerList({ owner: 'a test', events: ['lost'], logger: silentLogger, about: () => ({}) });
  const seen: string[] = [];
  const add = (name: string, then?: () => void): unknown => {
    const listener = (why: string): void => {
      seen.push(`${name}: ${why}`);
      then?.();
    };
    list.add('lost', { listener, isOnce: false });
    return listener;
  };
  add('before', () => add('during'));

  list.emitForGood('lost', ['first']);
  list.emitForGood('lost', ['second']);
  add('after');
  list.remove('lost', add('removed'));

  expect(seen).toEqual(['before: first']);
  await Promise.resolve();
  expect(seen).toEqual(['before: first', 'during: first', 'after: first']);
});
