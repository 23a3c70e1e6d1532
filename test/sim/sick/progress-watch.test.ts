import { describe, expect, it } from 'vitest';
import { VirtualTime } from '../../../src/testing/index.ts';
import { Journal } from '../world/journal.ts';
import { lateGrants, ProgressWatch, surplusEntries } from './progress-watch.ts';

function started() {
  const time = new VirtualTime();
  const journal = new Journal(time);
  const counted = () => [lateGrants, surplusEntries].filter((event) => journal.countOf(event) > 0);
  return { time, watch: new ProgressWatch(time, journal), counted };
}

describe('the watch of progress beside the sick disks of a majority', () => {
  it.each([
    [2_000, []],
    [2_001, [lateGrants]],
  ])('counts a grant only if it is late (%i ms)', (ms, events) => {
    const { time, watch, counted } = started();
    watch.expectGrant(2_000);

    time.advance(ms);
    watch.granted();

    expect(counted()).toEqual(events);
  });

  it.each([
    [false, []],
    [true, [lateGrants]],
  ])('expects a further grant only if it is told to (%s)', (repeats, events) => {
    const { time, watch, counted } = started();
    watch.expectGrant(2_000, { repeats });
    watch.granted();

    time.advance(2_001);
    watch.check(0);

    expect(counted()).toEqual(events);
  });

  it.each([
    [12, []],
    [13, [surplusEntries]],
  ])('counts a log only if it exceeds its limit (%i entries)', (lastIndex, events) => {
    const { watch, counted } = started();
    watch.limitLog(10, 2);

    watch.check(lastIndex);

    expect(counted()).toEqual(events);
  });
});
