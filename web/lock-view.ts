import type { Holder, LockDetails, Waiter } from '../src/dashboard/answers.ts';
import { type Child, element, update } from './elements.ts';
import { kindText } from './locks-view.ts';
import { lossesView } from './losses-view.ts';
import { metadataLine, nameText, partyName, sentence } from './names.ts';
import { operationButton } from './operation-dialog.ts';
import { disconnectedMark, lifeOf } from './overview-view.ts';
import { poll } from './poll.ts';
import { ask } from './server.ts';
import { quiet, section, table } from './tables.ts';
import { clockTime, duration } from './times.ts';

const everyMs = 2_000;

/** The page of one lock: holders, queue, losses and newest events. */
export class LockView {
  readonly element: HTMLElement;
  readonly #name: string;
  readonly #content: HTMLElement = element('div', { class: 'content' }, quiet('Loading'));
  readonly #load: () => Promise<void>;

  constructor(name: string, signal: AbortSignal, fail: (error: unknown) => void) {
    this.#name = name;
    this.element = element(
      'article',
      { class: 'lock-page' },
      element(
        'p',
        {},
        element('a', { href: '#/', 'data-focus': 'back', 'aria-keyshortcuts': 'Escape' }, '← All locks'),
      ),
      element('h1', { tabindex: '-1', 'data-focus': 'heading' }, nameText(name)),
      this.#content,
    );
    let isShown = false;
    this.#load = async () => {
      try {
        const lock = await ask<LockDetails>('lock', { name: this.#name });
        if (!signal.aborted) update(this.#content, this.#describe(lock));
        isShown = true;
      } catch (error) {
        if (isShown) fail(error);
        // The name may be one that no lock can have.
        else update(this.#content, quiet(`${error instanceof Error ? error.message : String(error)}.`));
      }
    };
    poll(this.#load, everyMs, signal);
  }

  /** Shows the lock as it is now. */
  refresh(): void {
    void this.#load();
  }

  #describe(lock: LockDetails): readonly Child[] {
    const { kind, holders, holding, lockDelay } = lock;
    const state =
      kind === null
        ? 'Free: nobody holds it or waits for it.'
        : `Kind: ${kindText(lock)}. Holders: ${holding}. Waiting requests: ${lock.waiting}.`;
    return [
      element('p', { class: 'lock-state' }, state),
      lockDelay === null
        ? undefined
        : element(
            'p',
            {},
            `Its last holder was lost, so it is granted again only after a delay of ${duration(lockDelay)}.`,
          ),
      holders.map((holder) => this.#holderCard(holder, lock)),
      holding > holders.length ? quiet(`${holding - holders.length} more holders`) : undefined,
      kind === null ? undefined : queueView(lock),
      section('losses', 'Recent losses', { content: lossesView(lock.losses, lock.asOf.now, false) }),
      eventsView(lock),
    ];
  }

  #holderCard(holder: Holder, lock: LockDetails): HTMLElement {
    const { now } = lock.asOf;
    const facts: readonly (readonly [string, Child])[] = [
      ['Since', `${clockTime(holder.since, now)}, for ${duration(now - holder.since)}`],
      [
        'Process',
        holder.session === 0
          ? 'none'
          : [holder.node === null ? 'remote client' : ['node ', nameText(holder.node)], `, session ${holder.session}`],
      ],
      ['Session', lifeOf(holder, lock.asOf)],
      ['Deadline', deadlineOf(holder)],
      ['Fencing token', String(holder.token)],
      ['Mode', holder.mode],
      ...(holder.owner === null ? [] : [['Owner', nameText(holder.owner)] as const]),
      ...(holder.metadata === null ? [] : [['Metadata', element('code', {}, nameText(holder.metadata))] as const]),
    ];
    return element(
      'section',
      { class: 'holder', 'data-key': String(holder.token), 'aria-label': 'Holder' },
      element('div', { class: 'title' }, element('h2', {}, 'Held by ', partyName(holder))),
      element(
        'dl',
        {},
        facts.map(([title, value]) => element('div', {}, element('dt', {}, title), element('dd', {}, value))),
      ),
      lock.canOperate ? operationsOn(holder, lock) : undefined,
    );
  }
}

/** Until when the process keeps the lock if it does not release it. */
const deadlineOf = ({ ttlMs, sticky, lease, expiresIn }: Holder): string => {
  if (expiresIn !== undefined) {
    const session = lease === true || sticky ? '' : ' or its session ends';
    return `in about ${duration(expiresIn)}, unless it is extended${session}`;
  }
  if (lease === true) return 'when its TTL runs out, unless it is extended';
  if (sticky) return 'none: it is sticky and outlives its session';
  return ttlMs === null ? 'unknown' : `${duration(ttlMs)} after the last heartbeat of its session`;
};

function operationsOn(holder: Holder, { name, queue }: LockDetails): HTMLElement {
  const { token, label, session } = holder;
  const who = label === '' ? `session ${session}` : label;
  const next = queue.find(({ disconnected }) => disconnected !== 'passed-over');
  const successor =
    next === undefined
      ? [queue.length === 0 ? ' Nobody waits for it.' : ' Its waiters are disconnected.']
      : [' Next in the queue is ', { name: next.label === '' ? `session ${next.session}` : next.label }, '.'];
  const body = { name, token };
  return element(
    'div',
    { class: 'buttons' },
    operationButton('Ask to release …', {
      operation: 'ask',
      title: 'Ask to release',
      body,
      affected: [{ name: who }, ' is asked to release ', { name }, '.', ...successor],
      warning: 'Nothing else happens: the program decides.',
    }),
    operationButton('Release by force …', {
      operation: 'release',
      title: 'Release by force',
      body,
      affected: [{ name: who }, ' loses ', { name }, ` with token ${token}.`, ...successor],
      warning: 'The next holder may start before this one notices. Until then only fencing tokens stop its writes.',
    }),
  );
}

function queueView({ queue, waiting, asOf: { now } }: LockDetails): HTMLElement {
  const columns = [{ title: 'Position' }, { title: 'Process' }, { title: 'Mode' }, { title: 'Waits', isNumber: true }];
  const rows = queue.map((waiter) => ({ key: `${waiter.session} ${waiter.since}`, cells: waiterCells(waiter, now) }));
  const remark = waiting > queue.length ? `the first ${queue.length} of ${waiting}` : undefined;
  const content = waiting === 0 ? quiet('Nobody waits.') : table('Waiting requests', columns, rows);
  return section('queue', 'Queue', { remark, content: [content] });
}

const waiterCells = (waiter: Waiter, now: number): readonly Child[] => [
  String(waiter.position),
  [
    partyName(waiter),
    waiter.owner === null ? undefined : [' (', nameText(waiter.owner), ')'],
    disconnectedMark(waiter),
    metadataLine(waiter),
  ],
  waiter.mode,
  duration(now - waiter.since),
];

function eventsView({ events, eventsSince, asOf: { now } }: LockDetails): HTMLElement {
  const list = element(
    'ol',
    { class: 'timeline' },
    events.map(({ time, text }) =>
      element('li', {}, element('time', {}, clockTime(time, now)), element('p', {}, sentence(text, 'event'))),
    ),
  );
  const remark = eventsSince === null ? undefined : `since ${clockTime(eventsSince, now)}`;
  const content = events.length === 0 ? quiet('Nothing is known of it.') : list;
  return section('events', 'Recent events', { remark, content: [content] });
}
