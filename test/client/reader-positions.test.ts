import { expect, it } from 'vitest';
import { ReaderPositions } from '../../src/client/reader-positions.ts';

it('of the positions that readers have left behind in any number of former clusters, the latest 10,000 are kept', () => {
  const positions = new ReaderPositions();
  const left = Array.from({ length: 15_000 }, (_, index) => ({ index, place: 0 }));

  for (const next of left) {
    positions.record({ ok: true, value: { events: [], next }, appliedIndex: next.index });
    if ((next.index + 1) % 1_000 === 0) positions.clusterChanged();
  }

  const kept = left.filter((position) => positions.continues(position));
  expect([kept.length, kept[0]?.index]).toEqual([10_000, 5_000]);
});
