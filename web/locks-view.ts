import type { LockDetails, LockPage, LockRow } from '../src/dashboard/answers.ts';
import { amendAddress, type ListState, listAddress, listInAddress } from './address.ts';
import { type Child, element, focusOnHeading, update } from './elements.ts';
import { lossesView } from './losses-view.ts';
import { lockLink, metadataLine, otherHolders, partyName } from './names.ts';
import { Part } from './part.ts';
import type { Poll } from './poll.ts';
import { ask } from './server.ts';
import { quiet, section, table } from './tables.ts';
import { duration } from './times.ts';

const everyMs = 2_000;

/** How long to wait for the next key while somebody types, in milliseconds. */
const typingMs = 120;

/** All locks by name, 100 on a page, with a search for the begin of their names and a filter for waiters. It also finds lost locks. */
export class LocksView {
  readonly element: HTMLElement;
  readonly part: Part = new Part(everyMs, (signal) => this.#load(signal));
  readonly #search: HTMLInputElement;
  readonly #onlyAwaited: HTMLInputElement = element('input', { type: 'checkbox' });
  readonly #result: HTMLElement = element('div', {});
  /** The page that is shown, and the last names of those before it. */
  #shown: { readonly page: LockPage; readonly after: readonly string[] } | undefined;

  constructor(poll: Poll) {
    const hint = 'Names that begin with …';
    const attributes = { placeholder: hint, 'aria-label': hint, 'data-focus': 'search', 'aria-keyshortcuts': '/' };
    this.#search = element('input', { type: 'search', autocomplete: 'off', spellcheck: 'false', ...attributes });
    const filter = element('label', { class: 'filter' }, this.#onlyAwaited, 'Only with waiters');
    const content = [this.part.notice, this.#result];
    this.element = section('locks', 'All locks', { remark: [filter, this.#search], content });
    this.#onlyAwaited.addEventListener('change', () => {
      location.hash = listAddress({ waiting: this.#onlyAwaited.checked, after: [] });
    });
    let typing: number | undefined;
    this.#search.addEventListener('input', () => {
      amendAddress({ prefix: this.#search.value, after: [] });
      clearTimeout(typing);
      typing = setTimeout(() => poll.refresh([this.part]), typingMs);
    });
    this.#result.addEventListener('click', ({ target }) => {
      const way = target instanceof Element ? target.closest('button')?.dataset['way'] : undefined;
      if (way === undefined || this.#shown === undefined) return;
      const { page, after } = this.#shown;
      const last = page.locks.slice(-1).map(({ name }) => name);
      this.#turnTo({ after: way === 'back' ? after.slice(0, -1) : [...after, ...last] });
    });
  }

  /** Shows the search of the address in its fields. */
  showSearch(): void {
    const { prefix, waiting } = listInAddress();
    this.#search.value = prefix;
    this.#onlyAwaited.checked = waiting;
  }

  /** Leads to the list of all locks that have waiters. */
  showAwaited(): void {
    this.#turnTo({ prefix: '', waiting: true, after: [] });
  }

  #turnTo(change: Partial<ListState>): void {
    location.hash = listAddress(change);
    focusOnHeading(this.element);
    this.element.scrollIntoView();
  }

  async #load(signal: AbortSignal): Promise<void> {
    const address = location.hash;
    const { prefix, waiting, after } = listInAddress();
    const last = after.at(-1);
    const range = { prefix, ...(waiting && { waiting: '1' }), ...(last !== undefined && { after: last }) };
    const page = await ask<LockPage>('locks', range, signal);
    if (address !== location.hash) return;
    if (page.locks.length === 0 && last !== undefined) {
      amendAddress({ after: after.slice(0, -1) });
      return await this.#load(signal);
    }
    this.#shown = { page, after };
    const held = element('div', { class: 'held' }, this.#content(page, after.length));
    update(this.#result, held, page.remark === '' ? undefined : quiet(page.remark), lostLocks(page));
  }

  #content({ locks, hasMore, asOf }: LockPage, pagesBefore: number): readonly HTMLElement[] {
    if (locks.length === 0) {
      const state = this.#onlyAwaited.checked ? 'has waiters' : 'is held';
      return [quiet(this.#search.value === '' ? `No lock ${state}.` : `No lock that ${state} has such a name.`)];
    }
    const columns = [
      { title: 'Lock' },
      { title: 'Held by' },
      { title: 'For', isNumber: true },
      { title: 'Token', isNumber: true },
      { title: 'Waiting', isNumber: true },
    ];
    const rows = locks.map((lock) => ({ key: lock.name, cells: cellsOf(lock, locks, asOf.now) }));
    const first = pagesBefore * 100 + 1;
    const pager = element(
      'nav',
      { 'aria-label': 'Pages of locks' },
      pageButton('back', 'Previous', pagesBefore > 0),
      element(
        'span',
        { role: 'status' },
        `${first} to ${first + locks.length - 1}${hasMore ? ', and more follow' : ''}`,
      ),
      pageButton('on', 'Next', hasMore),
    );
    return [table('Locks that are held', columns, rows), pager];
  }
}

const lostLocks = ({ losses, asOf }: LockPage): Child =>
  losses === null ? undefined : [element('h3', {}, 'Recent losses'), lossesView(losses, asOf.now, true)];

const pageButton = (way: string, text: string, isUsable: boolean): HTMLElement =>
  element('button', { type: 'button', 'data-way': way, 'data-focus': way, disabled: isUsable ? undefined : '' }, text);

function cellsOf(row: LockRow, all: readonly LockRow[], now: number): readonly Child[] {
  const { name, kind, holder, holding, waiting, lockDelay } = row;
  const kindMark = kind === 'exclusive' ? undefined : element('span', { class: 'kind' }, kindText(row));
  const lock = [lockLink(name, 'list', all), ' ', kindMark];
  const waits = waiting === 0 ? '' : element('span', { class: 'mark warning' }, String(waiting));
  if (holder === null) return [lock, lockDelay === null ? 'nobody' : 'nobody, lock delay', '', '', waits];
  const end = holder.expiresIn === undefined ? undefined : ` (expires in ${duration(holder.expiresIn)})`;
  const who = [partyName(holder), end, otherHolders(holding), metadataLine(holder)];
  return [lock, who, duration(now - holder.since), String(holder.token), waits];
}

export function kindText({ kind, limit, partitions }: Pick<LockDetails, 'kind' | 'limit' | 'partitions'>): string {
  if (partitions !== null) return `workers of ${partitions}`;
  return limit === null ? `${kind}` : `${kind} of ${limit}`;
}
