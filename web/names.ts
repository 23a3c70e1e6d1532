import type { Party, TextPart } from '../src/dashboard/answers.ts';
import { lockAddress } from './address.ts';
import { type Child, element } from './elements.ts';
import { clockTime } from './times.ts';
import { endsOf, visibleRuns } from './visible-text.ts';

/** A text that a user chose. It cannot change the direction of what surrounds it, and shows invisible characters. */
export const nameText = (text: string): HTMLElement =>
  element(
    'bdi',
    {},
    visibleRuns(text).map((run) =>
      run.isEscape ? element('span', { class: 'escape', title: 'an invisible character' }, run.text) : run.text,
    ),
  );

/**
 * A link to a lock. `place` tells several links to the same lock apart. A long name loses its middle, unless it would
 * then look like another one of its `list`.
 */
export function lockLink(name: string, place: string, list: readonly { readonly name: string }[] = []): HTMLElement {
  const ends = endsOf(
    name,
    list.map((lock) => lock.name),
  );
  const gap = element('span', { class: 'gap', title: 'The page of the lock has the whole name' }, '…');
  return element(
    'a',
    { class: 'lock', href: lockAddress(name), 'data-focus': `${place}/${name}` },
    ends === undefined ? nameText(name) : [nameText(ends[0]), gap, nameText(ends[1])],
  );
}

/** Nodes list no more holders of a lock, and no more of its waiters. */
export const listedMax = 1_000;

/** Follows the name of the first of so many holders. */
export const otherHolders = (holding: number): string =>
  holding < 2 ? '' : ` and ${holding < listedMax ? '' : 'at least '}${holding - 1} more`;

/** The label of a process, or the number of its session if it has none. */
export function partyName({ session, label, lease }: Pick<Party, 'session' | 'label' | 'lease'>): Child {
  if (lease === true) return 'a lease';
  if (session === 0) return 'nobody (sticky)';
  return label === '' ? `session ${session}` : nameText(label);
}

/** Follows the name of a holder or waiter. */
export const ownerOf = ({ owner }: Pick<Party, 'owner'>): Child =>
  owner === null ? undefined : [' (', nameText(owner), ')'];

export const stickyMark = (): HTMLElement => element('span', { class: 'mark bad' }, 'session ended, lock is sticky');

/** The metadata of a holder or waiter, below its name in a table. */
export const metadataLine = ({ metadata }: Pick<Party, 'metadata'>): Child =>
  metadata === null || metadata === '' ? undefined : element('div', { class: 'metadata' }, nameText(metadata));

/** A sentence of the server with names in it. */
export const sentence = (parts: readonly TextPart[], place: string): readonly Child[] => {
  const locks = parts.flatMap((part) => (typeof part !== 'string' && 'lock' in part ? [{ name: part.lock }] : []));
  return parts.map((part) => {
    if (typeof part === 'string') return part;
    if ('time' in part) return clockTime(part.time, Date.now());
    return 'lock' in part ? lockLink(part.lock, place, locks) : nameText(part.name);
  });
};
