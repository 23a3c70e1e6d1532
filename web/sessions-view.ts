import type { SessionPage, SessionRow } from '../src/dashboard/answers.ts';
import { type Child, element, update } from './elements.ts';
import { nameText, partyName } from './names.ts';
import { operationButton } from './operation-dialog.ts';
import { poll } from './poll.ts';
import { ask } from './server.ts';
import { quiet, section, table } from './tables.ts';
import { duration } from './times.ts';

const everyMs = 5_000;
const typingMs = 120;

/** The sessions of all processes, those that wait first. */
export class SessionsView {
  readonly element: HTMLElement;
  readonly #search: HTMLInputElement;
  readonly #result: HTMLElement = element('div', {});
  readonly #fail: (error: unknown) => void;

  constructor(fail: (error: unknown) => void) {
    this.#fail = fail;
    const hint = 'Label, node or number';
    const attributes = { placeholder: hint, 'aria-label': hint, 'data-focus': 'session search' };
    this.#search = element('input', { type: 'search', autocomplete: 'off', spellcheck: 'false', ...attributes });
    this.element = section('sessions', 'Sessions', { remark: this.#search, content: [this.#result] });
    let typing: number | undefined;
    this.#search.addEventListener('input', () => {
      clearTimeout(typing);
      typing = setTimeout(() => void this.#load(), typingMs);
    });
  }

  /** Keeps the sessions up to date until the signal aborts. */
  load(signal: AbortSignal): void {
    poll(() => this.#load(), everyMs, signal);
  }

  async #load(): Promise<void> {
    const search = this.#search.value;
    try {
      const page = await ask<SessionPage>('sessions', { search });
      if (search === this.#search.value) update(this.#result, this.#content(page));
    } catch (error) {
      this.#fail(error);
    }
  }

  #content({ sessions, matching, asOf, canOperate }: SessionPage): readonly Child[] {
    if (sessions.length === 0) return [quiet('There is no such session.')];
    const columns = [
      { title: 'Process' },
      { title: 'Node' },
      { title: 'Open for', isNumber: true },
      { title: 'Holds', isNumber: true },
      { title: 'Waits', isNumber: true },
      ...(canOperate ? [{ title: 'Operations', isNumber: true }] : []),
    ];
    const rows = sessions.map((session) => ({
      key: String(session.session),
      cells: [...cellsOf(session, asOf.now), canOperate ? closeButton(session) : undefined],
    }));
    const rest = matching - sessions.length;
    return [table('Sessions', columns, rows), rest === 0 ? undefined : quiet(`${rest} more: search for them.`)];
  }
}

const cellsOf = (session: SessionRow, now: number): readonly Child[] => [
  [partyName(session), session.label === '' ? undefined : element('span', { class: 'address' }, ` ${session.session}`)],
  session.node === null ? 'remote client' : nameText(session.node),
  duration(now - session.openedAt),
  String(session.holds),
  String(session.waiters),
];

const closeButton = ({ session, label, waiters }: SessionRow): HTMLElement =>
  operationButton('Close …', {
    operation: 'close-session',
    title: 'Close this session',
    affected: [
      ...(label === '' ? [] : [{ name: label }, ', ']),
      `session ${session}, loses its locks${waiters === 0 ? '' : `, and its waiting requests (${waiters}) fail`}.`,
    ],
    warning: 'The next holders may start before it notices. It can open another session.',
    session,
    body: { session },
  });
