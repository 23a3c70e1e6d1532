import { deepStrictEqual } from 'node:assert';
import { describe, expect, it } from 'vitest';
import { digestOf } from '../../src/node/state/row-codec.ts';
import { DirectoriesCopy, fleetDirectories, levelOf, plainDirectories, recorded } from './golden.ts';
import { raiseStoredLevel, readState } from './stored-state.ts';

describe('a data directory of a release', () => {
  it.each([...plainDirectories, ...fleetDirectories])(
    'holds the same log and table, also after the migration to segments: $release $name',
    { timeout: 60_000 },
    async (directories) => {
      using copy = new DirectoriesCopy(directories);
      const expected = recorded(directories).state;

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
        expect(identity.log === 'segments').toBe(levelOf[directories.release] >= 3);
        if (identity.log === 'segments') continue;

        await raiseStoredLevel(copy.of(nodeId), nodeId, 3);
        expect((await readState(copy.of(nodeId), nodeId)).identity.log).toBe('segments');
        const moved = await readState(copy.of(nodeId), nodeId);
        deepStrictEqual(moved.restored, restored);
        expect(digestOf(moved.table)).toBe(digestOf(table));
      }
    },
  );
});
