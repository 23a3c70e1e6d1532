import { expect, it } from 'vitest';
import type { Guarded } from '../../../src/commands/index.ts';
import { makesTableGrow } from '../../../src/node/status/disk-watch.ts';

const turn = { session: 1, sequence: 2, mark: 0 } as const;

const behind = (request: Guarded['request']): Guarded => ({
  ...turn,
  kind: 'guarded',
  guard: { name: 'g', token: 1 },
  request,
});

it('a guard does not change which requests are accepted on a full disk', () => {
  const acquire = { ...turn, kind: 'acquire', name: 'x', mode: 'X', waits: true } as const;
  const release = { ...turn, kind: 'release', name: 'x', token: 1 } as const;

  expect([acquire, release].map(makesTableGrow)).toEqual([true, false]);
  expect([behind(acquire), behind(release)].map(makesTableGrow)).toEqual([true, false]);
});

it('a full disk refuses a steal, but allows a forced release', () => {
  const by = { actor: 'ann', reason: '' };
  const steal = { ...turn, ...by, kind: 'steal', name: 'x', mode: 'X' } as const;
  const force = { ...turn, ...by, kind: 'force-release', name: 'x', token: undefined } as const;

  expect([steal, force].map(makesTableGrow)).toEqual([true, false]);
});

it('a full disk refuses register writes, but allows deletes', () => {
  const write = { ...turn, kind: 'write', register: 'k', expected: undefined } as const;

  expect(makesTableGrow(behind({ ...write, value: 'v' }))).toBe(true);
  expect(makesTableGrow(behind({ ...write, value: null }))).toBe(false);
});

it('a full disk allows a takeover, because the hold could not be released otherwise', () => {
  const takeOver = { ...turn, kind: 'take-over', name: 'x', secret: '0'.repeat(32), token: undefined } as const;

  expect(makesTableGrow(takeOver)).toBe(false);
});
