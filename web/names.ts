import type { Party, TextPart } from '../src/dashboard/answers.ts';
import { lockAddress } from './address.ts';
import { type Child, element } from './elements.ts';
import { clockTime } from './times.ts';
import { visibleRuns } from './visible-text.ts';

/** A text that a user chose. It cannot change the direction of what surrounds it, and shows invisible characters. */
export const nameText = (text: string): HTMLElement =>
  element(
    'bdi',
    {},
    visibleRuns(text).map((run) =>
      run.isEscape ? element('span', { class: 'escape', title: 'an invisible character' }, run.text) : run.text,
    ),
  );

/** Longer names are cut in lists. */
const shownMax = 120;

/** A link to a lock. `place` tells several links to the same lock apart. */
export const lockLink = (name: string, place: string): HTMLElement =>
  element(
    'a',
    { class: name.length > shownMax ? 'lock long' : 'lock', href: lockAddress(name), 'data-focus': `${place}/${name}` },
    nameText(name),
  );

/** The label of a process, or the number of its session if it has none. */
export function partyName({ session, label, lease }: Pick<Party, 'session' | 'label' | 'lease'>): Child {
  if (lease === true) return 'a lease';
  if (session === 0) return 'nobody (sticky)';
  return label === '' ? `session ${session}` : nameText(label);
}

/** The metadata of a holder or waiter, below its name in a table. */
export const metadataLine = ({ metadata }: Pick<Party, 'metadata'>): Child =>
  metadata === null || metadata === '' ? undefined : element('div', { class: 'metadata' }, nameText(metadata));

/** A sentence of the server with names in it. */
export const sentence = (parts: readonly TextPart[], place: string): readonly Child[] =>
  parts.map((part) => {
    if (typeof part === 'string') return part;
    if ('time' in part) return clockTime(part.time, Date.now());
    return 'lock' in part ? lockLink(part.lock, place) : nameText(part.name);
  });
