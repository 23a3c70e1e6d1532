import type { SessionPage, SessionRow } from '../src/dashboard/answers.ts';
import { amendAddress, listInAddress } from './address.ts';
import { type Child, element, update } from './elements.ts';
import { nameText, partyName } from './names.ts';
import { operationButton } from './operation-dialog.ts';
import { Part } from './part.ts';
import type { Poll } from './poll.ts';
import { ask } from './server.ts';
import { quiet, section, table } from './tables.ts';
import { clockTime, duration } from './times.ts';

const everyMs = 5_000;
const typingMs = 120;

/** The sessions of all processes, those that wait first. */
export class SessionsView {
  readonly element: HTMLElement;
  readonly part: Part = new Part(everyMs, (signal) => this.#load(signal));
  readonly #search: HTMLInputElement;
  readonly #result: HTMLElement = element('div', {});

  constructor(poll: Poll) {
    const hint = 'Label, node or number';
    const attributes = { placeholder: hint, 'aria-label': hint, 'data-focus': 'session search' };
    this.#search = element('input', { type: 'search', autocomplete: 'off', spellcheck: 'false', ...attributes });
    this.element = section('sessions', 'Sessions', { remark: this.#search, content: [this.part.notice, this.#result] });
    let typing: number | undefined;
    this.#search.addEventListener('input', () => {
      amendAddress({ sessions: this.#search.value });
      clearTimeout(typing);
      typing = setTimeout(() => poll.refresh([this.part]), typingMs);
    });
  }

  /** Shows the search of the address in its field. */
  showSearch(): void {
    this.#search.value = listInAddress().sessions;
  }

  async #load(signal: AbortSignal): Promise<void> {
    const search = this.#search.value;
    const page = await ask<SessionPage>('sessions', { search }, signal);
    const { readAt, asOf } = page;
    const age = asOf.now - readAt > everyMs ? quiet(`As of ${clockTime(readAt, asOf.now)}.`) : undefined;
    if (search === this.#search.value) update(this.#result, this.#content(page), age);
  }

  #content({ sessions, matching, asOf, canOperate }: SessionPage): readonly Child[] {
    if (sessions.length === 0)
      return [quiet(this.#search.value === '' ? 'No session is open.' : 'There is no such session.')];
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
      `Session ${session}`,
      ...(label === '' ? [] : [' of ', { name: label }]),
      ` ends${waiters === 0 ? '' : `, and its waiting requests (${waiters}) fail`}.`,
    ],
    warning: 'The next holders may start before its process notices. The process can open another session.',
    session,
    body: { session },
  });
