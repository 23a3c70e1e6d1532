import { describe, expect, it } from 'vitest';
import type { Entry, Persist } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import { VirtualTime } from '../../src/testing/virtual-time.ts';
import { coreFaults, drawCoreConditions } from './core-conditions.ts';
import { chainOf } from './digest.ts';
import { Disk } from './disk.ts';
import { LogImage } from './log-image.ts';

const genesis = { index: 0, term: 0, chain: 0 };
const table = {
  head: { position: genesis, configuration: { index: 0, configuration: { voters: [], outgoing: [], learners: [] } } },
  state: 0,
};

function entriesTo(last: number): readonly Entry[] {
  const entries: Entry[] = [];
  let chain = 0;
  for (let index = 1; index <= last; index += 1) {
    const body = { index, term: 1, kind: 'commands', payload: new Uint8Array(4) } as const;
    chain = chainOf(chain, body);
    entries.push({ ...body, chain });
  }
  return entries;
}

const persistOf = (id: number, entries: readonly Entry[]): Persist => ({
  id,
  write: { hardState: undefined, install: undefined, base: undefined, truncateFrom: undefined, entries },
  thenSend: [],
});

describe('virtual time', () => {
  it('runs events in the order of their times, and simultaneous ones in the order of their scheduling', () => {
    const time = new VirtualTime();
    const seen: string[] = [];

    for (const [ms, name] of [
      [5, 'c'],
      [1, 'a'],
      [5, 'd'],
      [3, 'b'],
      [5, 'e'],
    ] as const) {
      time.at(ms, () => seen.push(name));
    }
    while (time.step());

    expect(seen.join('')).toBe('abcde');
    expect(time.now).toBe(5);
  });
});

describe('named streams', () => {
  it('are independent: a draw from one does not change another', () => {
    const quiet = new RandomStream(7, 'network');
    const busy = new RandomStream(7, 'network');
    const other = new RandomStream(7, 'disk');

    const undisturbed = [quiet.u32(), quiet.u32(), quiet.u32()];
    const disturbed = [busy.u32(), other.u32() && busy.u32(), other.u32() && busy.u32()];

    expect(disturbed).toEqual(undisturbed);
  });

  it('are uniformly distributed', () => {
    const stream = new RandomStream(1, 'spread');
    const sum = Array.from({ length: 20_000 }, () => stream.unit()).reduce((a, b) => a + b);

    expect(sum / 20_000).toBeCloseTo(0.5, 1);
  });
});

describe('the conditions of a seed', () => {
  it('stay the same except for the fault that is switched off', () => {
    const seed = 11;
    const all = drawCoreConditions(seed);
    const [first] = all.faults;

    const fewer = drawCoreConditions(seed, { without: first === undefined ? [] : [first] });

    expect(fewer.faults).toEqual(all.faults.slice(1));
    expect(fewer.limits).toEqual(all.limits);
    expect(fewer.safetyMs).toBe(all.safetyMs);
  });

  it('include each fault in some seeds, but not in all', () => {
    const drawn = Array.from({ length: 60 }, (_, seed) => drawCoreConditions(seed).faults);

    for (const fault of coreFaults) {
      const count = drawn.filter((faults) => faults.includes(fault)).length;
      expect(count, fault).toBeGreaterThan(5);
      expect(count, fault).toBeLessThan(60);
    }
  });
});

describe('a disk', () => {
  it('keeps acknowledged writes and a prefix of the others after a power loss', () => {
    const entries = entriesTo(6);
    const lengths = new Set<number>();

    for (let seed = 0; seed < 40; seed += 1) {
      const time = new VirtualTime();
      const disk = new Disk('1.0', { time, conditions: drawCoreConditions(seed), table });
      let acknowledged = 0;
      for (const entry of entries) {
        disk.write([persistOf(entry.index, [entry])], undefined, () => {
          acknowledged = entry.index;
        });
      }
      while (acknowledged < 2 && time.step());
      disk.losePower();
      while (time.step());

      expect(acknowledged).toBe(2);
      expect(disk.log.entries).toEqual(entries.slice(0, disk.log.last.index));
      lengths.add(disk.log.last.index);
    }

    expect([...lengths].sort()).toEqual([2, 3, 4, 5, 6]);
  });
});

describe('a log image refuses', () => {
  const write = (entries: readonly Entry[]) => persistOf(1, entries).write;
  const hardState = { term: 1, votedFor: undefined };
  const image = () => new LogImage({ hardState, base: genesis, entries: entriesTo(3), checkpoint: table.head });

  it('a gap', () => {
    expect(() => image().write(write(entriesTo(5).slice(4)))).toThrow('I21');
  });

  it('a changed entry', () => {
    const altered = entriesTo(4)
      .slice(3)
      .map((entry) => ({ ...entry, payload: new Uint8Array(5) }));

    expect(() => image().write(write(altered))).toThrow('I3');
  });
});
