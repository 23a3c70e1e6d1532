import { describe, expect, it } from 'vitest';
import { commandTuple, parseCommand } from '../../src/commands/index.ts';
import { MalformedRowError } from '../../src/table/load-rows.ts';
import { secretOf } from './choices.ts';
import { takeOver } from './operator-commands.ts';
import { acquireWith, exclusive, permits, restoreTable, rowsOf, TableHarness } from './table-harness.ts';

const [secret, other] = [secretOf(0), secretOf(1)];

describe('the stored form of a take-over', () => {
  const commands = [takeOver([1, 2, 1], { name: 'x', secret }), takeOver([1, 2, 1], { name: 'x', secret, token: 7 })];

  it('round-trips, and has stable layouts', () => {
    const tuples = commands.map((command) => JSON.stringify(commandTuple(command)));

    expect(tuples.map((tuple) => parseCommand(JSON.parse(tuple)))).toEqual(commands);
    expect(tuples).toMatchInlineSnapshot(`
      [
        "[17,1,2,1,"x","0000000000000000000000005ec2e700",null]",
        "[17,1,2,1,"x","0000000000000000000000005ec2e700",7]",
      ]
    `);
    expect(rowsOf(handed().table).map(({ key, value }) => `${key} ${JSON.stringify(value)}`)).toMatchInlineSnapshot(`
      [
        "m [1,7,1006,3,0,3]",
        "s00000000000002 ["00000000000000000000000000000002",10000,"client 2",[null,null,null],1001,2,0]",
        "s00000000000003 ["00000000000000000000000000000003",10000,"client 3",[null,null,null],1002,2,0]",
        "t00000000000001 ["x",0,1,"X",1003,1,0,0,null,1,[1,"m",5,"0000000000000000000000005ec2e700",6,true]]",
        "t00000000000003 ["s",3,1,"S",1005,2,3,0,"ann",1,[5,"0000000000000000000000005ec2e701"]]",
        "u00000000000002 [2,"s",3,"client 3","",true]",
        "x0000000000000200000000000001 [[13,true,"ann",false,2,5,"0000000000000000000000005ec2e701","s","S",2,3],[2,2,1004]]",
        "x0000000000000300000000000001 [[17,"s","0000000000000000000000005ec2e701",null],[20,3,1005,"S",2,"ann",5,"0000000000000000000000005ec2e701"]]",
      ]
    `);
  });

  it('restores an equal table', () => {
    const rows = rowsOf(handed().table);

    expect(rowsOf(restoreTable(rows))).toEqual(rows);
  });

  it.each([
    ['a secret that is not hexadecimal', [17, 1, 2, 1, 'x', 'secret', null]],
    ['a token of 0', [17, 1, 2, 1, 'x', secret, 0]],
    ['no token at all', [17, 1, 2, 1, 'x', secret]],
    ['a sticky hold without a secret', [13, 1, 2, 1, true, null, false, [6, true], 'x', 'X', 1, 0]],
  ])('is malformed with %s', (_name, value) => {
    expect(parseCommand(value)).toMatchObject({ kind: 'malformed' });
  });

  it.each([
    ['an orphaned hold that is not sticky', (value: readonly unknown[]) => [...value.slice(0, 10), [5, secret]]],
    ['an orphaned hold without options', (value: readonly unknown[]) => value.slice(0, 5)],
  ])('is refused with %s', (_name, corrupt) => {
    const rows = rowsOf(handed().table).map(({ key, value = [] }) => ({
      key,
      value: key.startsWith('t') && value[1] === 0 ? corrupt(value) : value,
    }));

    expect(() => restoreTable(rows as ReturnType<typeof rowsOf>)).toThrow(MalformedRowError);
  });

  /** A table with a hold that was transferred, and one without a session. */
  function handed(): TableHarness {
    const harness = new TableHarness();
    for (const number of [1, 2, 3]) harness.open(number);
    harness.ask(acquireWith({ secret, sticky: true, metadata: 'm' }, undefined, [1, 1], exclusive('x')));
    harness.ask(acquireWith({ secret: other }, 'ann', [2, 1], permits('s', 2, 3)));
    harness.ask(takeOver([3, 1], { name: 's', secret: other }));
    harness.apply({ kind: 'close', session: 1 });
    return harness;
  }
});
