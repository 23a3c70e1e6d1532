import { describe, expect, it } from 'vitest';
import type { Answer, Question } from '../messages.ts';
import { Witness } from './witness.ts';

/** Grants each lock at once. */
class Table {
  readonly tokens: Map<string, number> = new Map();
  lastToken = 0;
  nextId = 1;

  async ask(question: Question): Promise<Answer> {
    this.nextId += 1;
    if (question.kind === 'acquire') {
      this.lastToken += 1;
      this.tokens.set(question.name, this.lastToken);
      return { kind: 'granted', token: this.lastToken };
    }
    if (question.kind !== 'inspect') return { kind: 'released' };
    const token = this.tokens.get(question.name);
    return { kind: 'holders', holders: token === undefined ? [] : [{ token, home: 'c1.witness' }] };
  }
}

async function lossesAfter(powerLoss: (table: Table, firstLock: string) => void): Promise<readonly string[]> {
  const table = new Table();
  const witness = new Witness(table, 0);
  await witness.acquire(10);
  const [firstLock = ''] = table.tokens.keys();
  powerLoss(table, firstLock);
  return await witness.losses();
}

describe('the witness of a power loss', () => {
  it('reports nothing if the cluster has kept all grants', async () => {
    expect(await lossesAfter(() => undefined)).toEqual([]);
  });

  it('reports a lock that is free', async () => {
    const losses = await lossesAfter((table, lock) => table.tokens.delete(lock));

    expect(losses).toEqual([expect.stringContaining('was granted with token 1, but is free')]);
  });

  it('reports a lock that has another token', async () => {
    const losses = await lossesAfter((table, lock) => table.tokens.set(lock, 99));

    expect(losses).toEqual([expect.stringContaining('was granted with token 1, but is held with token 99')]);
  });

  it('reports a token that is granted again', async () => {
    const losses = await lossesAfter((table) => {
      table.lastToken = 4;
    });

    expect(losses).toEqual([
      expect.stringContaining('token 5 was granted for witness/'),
      expect.stringContaining('token 5 was granted after token'),
    ]);
  });
});
