import { deepStrictEqual } from 'node:assert';
import { describe, expect, it } from 'vitest';
import { digestOf } from '../../src/node/row-codec.ts';
import { DirectoriesCopy, type DirectoriesName, recorded } from './golden.ts';
import { raiseStoredLevel, readState } from './stored-state.ts';

const names: readonly DirectoriesName[] = [
  'one-node-killed',
  'one-node-stopped',
  'three-nodes-killed',
  'three-nodes-stopped',
];

describe('a data directory of release 0.1.0', () => {
  it.each(names)(
    'holds the same log and table, also after the migration to segments: %s',
    { timeout: 60_000 },
    async (name) => {
      using copy = new DirectoriesCopy(name);
      const expected = recorded(name).state;

      for (const [nodeId, state] of Object.entries(expected)) {
        const { identity, restored, table, rowLetters } = await readState(copy.of(nodeId), nodeId);

        expect({
          clusterId: identity.clusterId,
          incarnation: identity.incarnation,
          run: identity.run - 1,
          term: restored.hardState.term,
          base: restored.base.index,
          checkpoint: restored.checkpoint.position.index,
          lastIndex: restored.entries.at(-1)?.index ?? restored.checkpoint.position.index,
          rows: rowLetters,
          digest: digestOf(table),
        }).toEqual(state);

        await raiseStoredLevel(copy.of(nodeId), nodeId, 3);
        expect((await readState(copy.of(nodeId), nodeId)).identity.log).toBe('segments');
        const moved = await readState(copy.of(nodeId), nodeId);
        deepStrictEqual(moved.restored, restored);
        expect(digestOf(moved.table)).toBe(digestOf(table));
      }
    },
  );
});
