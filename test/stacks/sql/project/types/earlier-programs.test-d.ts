// This only has to compile, as it did before the helpers accepted MySQL and further forms of tokens.
import type { HoldReference, LockProvider, QueryOptions } from 'holdfast';
import { type GuardedUpdate, guardedUpdate, type SqlDialect, type SqlStatement } from 'holdfast/fencing';

export class OwnProvider implements Pick<LockProvider, 'verify'> {
  async verify(hold: HoldReference, _options?: QueryOptions): Promise<boolean> {
    return ('token' in hold ? hold.token : hold.fencingToken) + 1 > 0;
  }
}

export const quotes: Record<SqlDialect, string> = { postgresql: '"', sqlite: '`' };

const values: readonly unknown[] = [];
export const own: SqlStatement = { text: 'SELECT 1', values };
export const alike: ReturnType<typeof guardedUpdate> = own;

export const wrapped = (update: GuardedUpdate): [string, number, SqlStatement] => [
  quotes[update.dialect],
  update.token + 1,
  guardedUpdate(update),
];
