import { expect, it } from 'vitest';
import { EventStarts } from '../../src/client/event-starts.ts';

function setUp() {
  const sent: number[] = [];
  const starts = new EventStarts((message) => sent.push(message.kind === 'end' ? message.session : -1));
  return { starts, sent, end: (session: number) => starts.sendBehind({ kind: 'end', session }) };
}

it('a change waits for all earlier starts of readers and for no later one, and keeps its order', () => {
  const { starts, sent, end } = setUp();
  end(10);
  starts.add(1);
  end(11);
  starts.add(2);
  starts.add(3);
  end(12);
  starts.add(4);

  const steps = [3, 1, 2].map((id) => {
    starts.delete(id);
    return [...sent];
  });

  expect(steps).toEqual([[10], [10, 11], [10, 11, 12]]);
});

it('a change that was held for a former connection is never sent', () => {
  const { starts, sent, end } = setUp();
  starts.add(1);
  end(10);
  starts.dropHeld();
  end(11);

  starts.delete(1);

  expect(sent).toEqual([11]);
});
