import { describe, expect, it } from 'vitest';
import { RateLimitedLog } from '../../src/transport/rate-limited-log.ts';
import { VirtualClock } from '../api/virtual-clock.ts';

const setUp = () => {
  const lines: object[] = [];
  const clock = new VirtualClock();
  const logger = { debug: () => {}, info: () => {}, warn: (fields: object) => void lines.push(fields) };
  return { lines, clock, notices: new RateLimitedLog(logger, clock) };
};

describe('activity of unidentified peers', () => {
  it('is logged once a minute per source and kind, with the number of suppressed lines', () => {
    const { lines, clock, notices } = setUp();

    for (let second = 0; second < 150; second += 1) {
      notices.warn('stranger', '10.0.0.9', 'a connection ended without a valid introduction');
      clock.pass(1_000);
    }

    expect(lines).toEqual([
      { kind: 'stranger', peer: '10.0.0.9', suppressed: 0 },
      { kind: 'stranger', peer: '10.0.0.9', suppressed: 59 },
      { kind: 'stranger', peer: '10.0.0.9', suppressed: 59 },
    ]);
  });

  it('from another source or of another kind is logged at once', () => {
    const { lines, notices } = setUp();

    notices.warn('refused:OLD_RUN', 'x', 'the run is old');
    notices.warn('refused:WRONG_CLUSTER', 'x', 'another cluster');
    notices.warn('refused:OLD_RUN', 'y', 'the run is old');

    expect(lines).toHaveLength(3);
  });

  it('is forgotten for the oldest source beyond a thousand sources', () => {
    const { lines, notices } = setUp();

    for (let source = 0; source < 1_001; source += 1) notices.warn(`kind ${source % 2}`, String(source), 'knock');
    notices.warn('kind 0', '1000', 'knock');
    notices.warn('kind 0', '0', 'knock');

    expect(lines.at(-1)).toMatchObject({ peer: '0' });
    expect(lines).toHaveLength(1_002);
  });

  it('logs at most a thousand lines of one kind a minute, from any number of sources', () => {
    const { lines, clock, notices } = setUp();

    for (let source = 0; source < 5_000; source += 1) notices.warn('stranger', String(source), 'knock');
    expect(lines).toHaveLength(1_000);

    clock.pass(60_000);
    notices.warn('stranger', 'x', 'knock');
    expect(lines.at(-1)).toMatchObject({ peer: 'x' });
  });
});
