import { describe, expect, it } from 'vitest';
import { type Command, defaultTableLimits } from '../../../src/commands/index.ts';
import { MaxHoldTimers } from '../../../src/node/leader/hold-timers.ts';
import { Table } from '../../../src/table/index.ts';

const holdMsMax = 5_000;
const turn = { session: 1, mark: 0 } as const;
const begun = { ...turn, kind: 'begun', sequence: 2, name: 'x', token: 1 } as const;

/** The timers of a leader. Its table has an upgradeable read with a maximum hold time. */
function setUp() {
  const table = new Table(defaultTableLimits);
  const proposed: { readonly command: Command; readonly refused: () => void }[] = [];
  let time = 0;
  const newTimers = (): MaxHoldTimers =>
    new MaxHoldTimers({
      table: () => table,
      clock: { now: () => time },
      propose: (command, refused) => proposed.push({ command, refused }),
    });
  const timers = newTimers();
  const apply = (command: Command): void =>
    table.apply(table.appliedIndex + 1, 1, command, (event) => timers.onEvent(event));
  apply({ kind: 'open', nonce: 'a'.repeat(32), ttlMs: 10_000, home: undefined, label: 'x' });
  apply({
    ...turn,
    kind: 'acquire-all',
    sequence: 1,
    waits: true,
    owner: undefined,
    reenters: false,
    parts: [{ name: 'x', mode: 'U', permits: 1, limit: 0 }],
    options: { holdMsMax },
  });
  const begin = (now: number): void => {
    time = now;
    apply(begun);
    timers.executed(begun);
  };
  const tokens = (): readonly number[] =>
    proposed.flatMap(({ command }) => ('token' in command ? (command.token ?? []) : []));
  return { table, timers, newTimers, proposed, apply, begin, tokens };
}

describe('the leader times the maximum hold time', () => {
  it('from the start of the hold, and does not end it early', () => {
    const { timers, begin, proposed } = setUp();
    timers.caughtUp(0);
    timers.sweep(1_000_000);
    begin(1_000_000);

    timers.sweep(1_000_000 + holdMsMax - 1);
    const early = proposed.length;
    timers.sweep(1_000_000 + holdMsMax);
    timers.sweep(1_000_000 + holdMsMax + 1);

    expect(early).toBe(0);
    expect(proposed.map(({ command }) => command)).toEqual([{ kind: 'overdue', name: 'x', token: 1 }]);
  });

  it('again in full when it becomes leader', () => {
    const { newTimers, begin, tokens } = setUp();
    begin(0);
    const timers = newTimers();
    timers.caughtUp(4_000);

    timers.sweep(4_000 + holdMsMax - 1);
    const early = tokens();
    timers.sweep(4_000 + holdMsMax);

    expect(early).toEqual([]);
    expect(tokens()).toEqual([1]);
  });

  it('without a restart when the holder reports the start again', () => {
    const { timers, begin, tokens } = setUp();
    timers.caughtUp(0);
    begin(0);
    begin(4_000);
    timers.sweep(holdMsMax);

    expect(tokens()).toEqual([1]);
  });

  it('again after its proposal was refused', () => {
    const { timers, begin, proposed } = setUp();
    timers.caughtUp(0);
    begin(0);
    timers.sweep(holdMsMax);

    proposed[0]?.refused();
    timers.sweep(holdMsMax + 1);

    expect(proposed).toHaveLength(2);
  });

  it('no longer once the hold has ended', () => {
    const { timers, begin, apply, tokens } = setUp();
    timers.caughtUp(0);
    begin(0);

    apply({ ...turn, kind: 'release', sequence: 3, name: 'x', token: 1 });
    timers.sweep(holdMsMax);

    expect(tokens()).toEqual([]);
  });

  it('across an upgrade, and proposes the expiry again if the upgrade made it stale', () => {
    const { table, timers, begin, apply, tokens, proposed } = setUp();
    timers.caughtUp(0);
    begin(0);
    timers.sweep(holdMsMax);

    apply({ ...turn, kind: 'upgrade', sequence: 3, name: 'x', token: 1, waits: true });
    for (const { command } of proposed) apply(command);
    const isHeld = table.views.inspect('x') !== undefined;
    timers.sweep(holdMsMax + 1);
    for (const { command } of proposed) apply(command);

    expect(isHeld).toBe(true);
    expect(tokens()).toEqual([1, 2]);
    expect(table.views.inspect('x')).toBeUndefined();
  });
});
