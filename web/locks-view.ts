import type { LockDetails, LockPage, LockRow } from '../src/dashboard/answers.ts';
import { type Child, element, update } from './elements.ts';
import { lossesView } from './losses-view.ts';
import { lockLink, metadataLine, partyName } from './names.ts';
import { poll } from './poll.ts';
import { ask } from './server.ts';
import { quiet, section, table } from './tables.ts';
import { duration } from './times.ts';

const everyMs = 5_000;

/** How long to wait for the next key while somebody types, in milliseconds. */
const typingMs = 120;

/** All locks by name, 100 on a page, with a search for the begin of their names. It also finds lost locks. */
export class LocksView {
  readonly element: HTMLElement;
  readonly #search: HTMLInputElement;
  readonly #result: HTMLElement = element('div', {});
  readonly #fail: (error: unknown) => void;
  /** The last names of the pages before this one. */
  #before: readonly string[] = [];
  #page: LockPage | undefined;
  /** Counts the questions, because an answer can overtake an earlier one. */
  #asked = 0;

  constructor(fail: (error: unknown) => void) {
    this.#fail = fail;
    const hint = 'Names that begin with …';
    const attributes = { placeholder: hint, 'aria-label': hint, 'data-focus': 'search', 'aria-keyshortcuts': '/' };
    this.#search = element('input', { type: 'search', autocomplete: 'off', spellcheck: 'false', ...attributes });
    this.element = section('locks', 'All locks', { remark: this.#search, content: [this.#result] });
    let typing: number | undefined;
    this.#search.addEventListener('input', () => {
      clearTimeout(typing);
      typing = setTimeout(() => this.#turnTo([]), typingMs);
    });
    this.#result.addEventListener('click', ({ target }) => {
      const way = target instanceof Element ? target.closest('button')?.dataset['way'] : undefined;
      if (way === 'back') this.#turnTo(this.#before.slice(0, -1));
      const last = this.#page?.locks.at(-1);
      if (way === 'on' && last !== undefined) this.#turnTo([...this.#before, last.name]);
    });
  }

  /** Keeps the locks up to date until the signal aborts. */
  load(signal: AbortSignal): void {
    poll(() => this.#load(), everyMs, signal);
  }

  #turnTo(before: readonly string[]): void {
    this.#before = before;
    void this.#load();
  }

  async #load(): Promise<void> {
    this.#asked += 1;
    const number = this.#asked;
    const after = this.#before.at(-1);
    try {
      const page = await ask<LockPage>('locks', {
        prefix: this.#search.value,
        ...(after === undefined ? {} : { after }),
      });
      if (number !== this.#asked) return;
      this.#page = page;
      update(this.#result, element('div', { class: 'held' }, this.#content(page)), lostLocks(page));
    } catch (error) {
      this.#fail(error);
    }
  }

  #content({ locks, hasMore, asOf }: LockPage): readonly HTMLElement[] {
    if (locks.length === 0) {
      return [quiet(this.#search.value === '' ? 'No lock is held.' : 'No lock that is held has such a name.')];
    }
    const columns = [
      { title: 'Lock' },
      { title: 'Held by' },
      { title: 'For', isNumber: true },
      { title: 'Token', isNumber: true },
      { title: 'Waiting', isNumber: true },
    ];
    const rows = locks.map((lock) => ({ key: lock.name, cells: cellsOf(lock, asOf.now) }));
    const first = this.#before.length * 100 + 1;
    const pager = element(
      'nav',
      { 'aria-label': 'Pages of locks' },
      pageButton('back', 'Previous', this.#before.length > 0),
      element('span', { role: 'status' }, `${first} to ${first + locks.length - 1}`),
      pageButton('on', 'Next', hasMore),
    );
    return [table('Locks that are held', columns, rows), pager];
  }
}

const lostLocks = ({ losses, asOf }: LockPage): Child =>
  losses === null ? undefined : [element('h3', {}, 'Recent losses'), lossesView(losses, asOf.now, true)];

const pageButton = (way: string, text: string, isUsable: boolean): HTMLElement =>
  element('button', { type: 'button', 'data-way': way, 'data-focus': way, disabled: isUsable ? undefined : '' }, text);

function cellsOf(row: LockRow, now: number) {
  const { name, kind, holder, holding, waiting, lockDelay } = row;
  const kindMark = kind === 'exclusive' ? undefined : element('span', { class: 'kind' }, kindText(row));
  const lock = [lockLink(name, 'list'), ' ', kindMark];
  const waits = waiting === 0 ? '' : element('span', { class: 'mark warning' }, String(waiting));
  if (holder === null) return [lock, lockDelay === null ? 'nobody' : 'nobody, lock delay', '', '', waits];
  const end = holder.expiresIn === undefined ? undefined : ` (expires in ${duration(holder.expiresIn)})`;
  const who = [partyName(holder), end, holding > 1 ? ` and ${holding - 1} more` : undefined, metadataLine(holder)];
  return [lock, who, duration(now - holder.since), String(holder.token), waits];
}

export function kindText({ kind, limit, partitions }: Pick<LockDetails, 'kind' | 'limit' | 'partitions'>): string {
  if (partitions !== null) return `workers of ${partitions}`;
  return limit === null ? `${kind}` : `${kind} of ${limit}`;
}
