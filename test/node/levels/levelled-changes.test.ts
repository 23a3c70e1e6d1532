import { expect, it } from 'vitest';
import type { Command } from '../../../src/commands/index.ts';
import { LevelledChanges } from '../../../src/node/levels/levelled-changes.ts';

it.each([
  { max: 2, commands: [{ kind: 'raise-level', level: 2 }] },
  { max: 1, commands: [] },
])('members are checked in the turn that logs a raise: one returns knowing level $max', ({ max, commands }) => {
  const proposed: Command[] = [];
  const levels = { min: 1, max: 2 };
  const changes = new LevelledChanges({
    options: { servedLevel: 1 },
    clock: { now: () => 0 },
    table: () => ({ level: 1, views: { inspect: () => undefined } }),
    status: () => ({ configuration: { voters: [{ id: 'a@1' }, { id: 'b@1' }], outgoing: [], learners: [] } }),
    members: { self: 'a@1', introductionOf: () => ({ levels }) },
    propose: (command: Command) => proposed.push(command),
    wake: () => undefined,
  } as never);
  changes.start({ kind: 'need-level', level: 2 }, () => undefined);
  changes.turnEnded();

  levels.max = max;
  changes.flush(0);

  expect(proposed).toEqual(commands);
});
