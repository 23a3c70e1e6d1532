import { expect, it } from 'vitest';
import { type Command, commandTuple } from '../../../src/commands/index.ts';
import { defaultNodeLimits, type NodeLimits } from '../../../src/node/options.ts';
import { Applier } from '../../../src/node/state/applier.ts';
import { encodeBatch } from '../../../src/node/state/batch-codec.ts';
import { Checkpoints } from '../../../src/node/state/checkpoints.ts';
import { Table } from '../../../src/table/index.ts';
import { chainOf, MemoryDisk, MemoryStore } from '../../../storage/index.ts';

const configuration = { voters: [], outgoing: [], learners: [] };

const open = (n: number): Command => ({
  kind: 'open',
  nonce: n.toString(16).padStart(32, '0'),
  ttlMs: 5_000,
  home: undefined,
  label: 'x',
});

/** The checkpoints of a node that by default takes one after each entry. A write to its disk ends when `end` is called. */
function node(limits: Partial<NodeLimits> = { checkpointEntries: 1 }, incarnation = '0'.repeat(32)) {
  const pendingCallbacks: (() => void)[] = [];
  let isSlow = false;
  const schedule = (_: number, run: () => void): void => (isSlow ? void pendingCallbacks.push(run) : run());
  const store = new MemoryStore(new MemoryDisk(), { nodeId: 'a', incarnation: '1'.repeat(32), schedule });
  store.open(
    () => {},
    () => {},
  );
  store.form({ clusterId: 'c'.repeat(32), configuration }, () => {});
  isSlow = true;
  const taken: number[] = [];
  const checkpoints = new Checkpoints(store, { ...defaultNodeLimits, ...limits }, incarnation, {
    written: ({ position }) => taken.push(position.index),
    wake: () => {},
    failed: (error) => {
      throw error;
    },
  });
  const applied = { head: store.readSnapshot().head, table: new Table(defaultNodeLimits.table) };
  const applier = new Applier(applied, {
    executed: () => {},
    observer: undefined,
    eventBuffer: { eventsMax: 16, bytesMax: 65_536 },
  });
  let chain = 0;
  const apply = (index: number, commands: readonly Command[] = [open(index)]): void => {
    const body = { index, term: 1, kind: 'commands', payload: encodeBatch(1, commands.map(commandTuple)) } as const;
    chain = chainOf(chain, body);
    applier.apply([{ ...body, chain }]);
  };
  const end = (): void => {
    for (const run of pendingCallbacks.splice(0)) run();
  };
  return { checkpoints, applier, taken, apply, end };
}

it('a checkpoint waits until the log of this node is durable up to it', () => {
  const { checkpoints, applier, taken, apply, end } = node();
  apply(1);

  // The other nodes have the entry on their disks, so it is committed and applied, but this node has not written it
  // yet.
  checkpoints.consider(applier, 0);
  end();
  const before = [...taken];
  checkpoints.consider(applier, 1);
  end();

  expect(before).toEqual([]);
  expect(taken).toEqual([1]);
});

it('a checkpoint that is due while one is written comes after it, though nothing else happens (S69)', () => {
  const { checkpoints, applier, taken, apply, end } = node();
  apply(1);
  checkpoints.consider(applier, 1);
  for (const index of [2, 3]) {
    apply(index);
    checkpoints.consider(applier, index);
  }
  const meanwhile = [...taken];

  end();
  for (let turn = 0; turn < 5; turn += 1) {
    checkpoints.consider(applier, 3);
    end();
  }

  expect(meanwhile).toEqual([]);
  expect(taken).toEqual([1, 3]);
});

/** A node with a limit of 1,000 commands that has changed this many rows. `run` applies commands, and tells if a checkpoint follows. */
function busyNode(rows: number, incarnation?: string) {
  const { checkpoints, applier, apply } = node({ checkpointCommands: 1_000 }, incarnation);
  const run = (length: number, commandAt: (at: number) => Command): boolean => {
    apply(
      applier.head.position.index + 1,
      Array.from({ length }, (_, at) => commandAt(at)),
    );
    checkpoints.consider(applier, 0);
    return applier.commandsSinceCheckpoint === 0;
  };
  expect(run(rows, open)).toBe(false);
  return run;
}

it.each([
  { rows: 500, digit: 'f', commands: 1_000 },
  { rows: 2_000, digit: '0', commands: 4_000 },
  { rows: 2_000, digit: 'f', commands: 5_900 },
  { rows: 7_000, digit: 'f', commands: 12_000 },
])('a checkpoint of $rows rows waits for $commands commands at the node $digit', ({ rows, digit, commands }) => {
  const run = busyNode(rows, digit.repeat(32));

  expect(run(commands - rows - 100, () => open(0))).toBe(false);
  expect(run(100, () => open(0))).toBe(true);
});

it('a postponed checkpoint is taken as soon as the rows of the burst are gone', () => {
  const run = busyNode(3_000);

  expect(run(2_000, (at) => ({ kind: 'close', session: at + 1 }))).toBe(true);
});

it('a large checkpoint takes several turns, ends however fast rows change, and has the position of its last turn', () => {
  const { checkpoints, applier, taken, apply, end } = node({ checkpointRows: 100 });
  const left: number[] = [];

  for (let index = 1; index <= 100 && taken.length === 0; index += 1) {
    apply(
      index,
      Array.from({ length: 99 }, (_, at) => open(100 * index + at)),
    );
    checkpoints.consider(applier, index);
    left.push(applier.table.changedRows);
    end();
  }

  expect([left[0], left.at(-1)]).toEqual([95, 0]);
  expect(taken).toEqual([left.length]);
});

it('the rows of one large entry during a checkpoint are encoded over many turns', () => {
  const { checkpoints, applier, apply } = node({ checkpointRows: 100 });
  apply(
    1,
    Array.from({ length: 99 }, (_, at) => open(at)),
  );
  checkpoints.consider(applier, 1);
  apply(
    2,
    Array.from({ length: 1_000 }, (_, at) => open(100 + at)),
  );

  const encoded = [1, 2, 3].map(() => {
    const before = applier.table.changedRows;
    checkpoints.consider(applier, 2);
    return before - applier.table.changedRows;
  });

  expect(encoded).toEqual([10, 5, 5]);
});

it('a checkpoint that is partly encoded is dropped when a snapshot replaces the table', () => {
  const { checkpoints, applier, taken, apply, end } = node({ checkpointRows: 2 });
  apply(1);
  checkpoints.consider(applier, 1);

  checkpoints.forget();
  applier.replaceBy({ head: applier.head, table: new Table(defaultNodeLimits.table) });
  checkpoints.consider(applier, 1);
  end();

  expect(taken).toEqual([]);
});
