import type { Losses, LossRow } from '../src/dashboard/answers.ts';
import type { Child } from './elements.ts';
import { lockLink, nameText, partyName } from './names.ts';
import { quiet, table } from './tables.ts';
import { clockTime } from './times.ts';

/** Who lost which lock, when and why, and how far back the node remembers. `hasNames`: with a column for the lock. */
export function lossesView({ latest, count, since }: Losses, now: number, hasNames: boolean): readonly Child[] {
  if (since === null) return [quiet('The provider of this dashboard does not report losses.')];
  const from = clockTime(since, now);
  if (count === 0) return [quiet(`No loss since ${from}. This node does not remember earlier ones.`)];
  const first = hasNames ? 0 : 1;
  const columns = ['Lock', 'Lost by', 'At', 'Why', 'Token'].map((title) => ({ title, isNumber: title === 'Token' }));
  const rows = latest.map((loss) => ({ key: String(loss.token), cells: cellsOf(loss, latest, now).slice(first) }));
  const rest = count > latest.length ? `The latest ${latest.length} of ${count}. ` : '';
  return [table('Lost locks', columns.slice(first), rows), quiet(`${rest}This node remembers losses since ${from}.`)];
}

const cellsOf = (loss: LossRow, all: readonly LossRow[], now: number): readonly Child[] => [
  lockLink(loss.name, `loss ${loss.token}`, all),
  [
    loss.session === 0 ? 'a lease or sticky hold' : partyName(loss),
    loss.label === '' ? undefined : `, session ${loss.session}`,
    loss.node === null ? undefined : [', node ', nameText(loss.node)],
  ],
  clockTime(loss.time, now),
  nameText(loss.why),
  String(loss.token),
];
