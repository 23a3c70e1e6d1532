import { describe, expect, it } from 'vitest';
import { type Configuration, encodeConfiguration, memberId } from '../../../raft/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';
import { MemberHistory } from './member-history.ts';

const configuration: Configuration = { voters: [{ id: memberId('a', '1'), address: '' }], outgoing: [], learners: [] };

describe('a configuration that was proposed at index 9 in term 2', () => {
  it.each([
    { committedIndex: 5, committedTerm: 1, isPossible: true },
    { committedIndex: 5, committedTerm: 2, isPossible: true },
    { committedIndex: 5, committedTerm: 3, isPossible: false },
    { committedIndex: 10, committedTerm: 3, isPossible: true },
  ])('is possible after the commit of $committedIndex/$committedTerm: $isPossible', ({ isPossible, ...committed }) => {
    const history = new MemberHistory(committed as InvariantChecker);

    history.proposed({
      index: 9,
      term: 2,
      chain: 1,
      kind: 'configuration',
      payload: encodeConfiguration(configuration),
    });

    expect(history.possible).toEqual(isPossible ? [configuration] : []);
  });
});
