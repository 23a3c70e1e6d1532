import { describe, expect, it } from 'vitest';
import { RefusalLog } from '../../../src/node/peers/refusal-log.ts';

describe('the log of refusals', () => {
  it('has each text once per connection, also if the addresses of a peer answer in turn', () => {
    const warnings: string[] = [];
    const ignore = (): void => {};
    const log = new RefusalLog({ debug: ignore, info: ignore, warn: (_, text) => warnings.push(text), error: ignore });
    const round = (): void => {
      for (const text of ['found c', 'found d']) log.refused('b', { code: 'WRONG_NODE', text, by: 'us' });
    };

    round();
    round();
    log.connected('b');
    round();

    expect(warnings).toEqual(['found c', 'found d', 'found c', 'found d']);
  });
});
