import type { Holder, LockDetails, TextPart, Waiter } from '../src/dashboard/answers.ts';
import { chainView } from './chain-view.ts';
import { type Child, element, update } from './elements.ts';
import { kindText } from './locks-view.ts';
import { lossesView } from './losses-view.ts';
import { listedMax, metadataLine, nameText, ownerOf, partyName, sentence } from './names.ts';
import { type Operation, operationButton } from './operation-dialog.ts';
import { disconnectedMark, lifeOf } from './overview-view.ts';
import { Part } from './part.ts';
import type { Poll } from './poll.ts';
import { ask } from './server.ts';
import { quiet, section, table } from './tables.ts';
import { clockTime, duration } from './times.ts';

const everyMs = 2_000;

/** The page of one lock: holders, queue, why a request waits, losses and newest events. */
export class LockView {
  readonly element: HTMLElement;
  readonly part: Part;

  /** `listAt`: the address of the first page. */
  constructor(name: string, listAt: string, poll: Poll) {
    const content = element('div', { class: 'content' });
    /** The request whose chain the user has asked for. */
    let request = '';
    this.part = new Part(everyMs, async (signal) => {
      update(content, this.#describe(await ask<LockDetails>('lock', { name, request }, signal)));
    });
    content.addEventListener('click', ({ target }) => {
      const chosen = target instanceof Element ? target.closest('button')?.dataset['request'] : undefined;
      if (chosen === undefined) return;
      request = chosen;
      content.querySelector('.cause')?.scrollIntoView({ block: 'nearest' });
      poll.refresh([this.part]);
    });
    const back = element('a', { href: listAt, 'data-focus': 'back', 'aria-keyshortcuts': 'Escape' }, '← All locks');
    this.element = element(
      'article',
      { class: 'lock-page' },
      element('p', {}, back),
      element('h1', { tabindex: '-1', 'data-focus': 'heading' }, nameText(name)),
      this.part.notice,
      content,
    );
  }

  #describe(lock: LockDetails): readonly Child[] {
    const { kind, holders, holding, lockDelay } = lock;
    const state =
      kind === null
        ? 'Free: nobody holds it or waits for it.'
        : `Kind: ${kindText(lock)}. Holders: ${holding < listedMax ? holding : `${holding} or more`}. Waiting requests: ${lock.waiting}.`;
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
      holding > holders.length
        ? quiet(`These are the first ${holders.length} holders. `, commandFor(holding))
        : undefined,
      causeView(lock),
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
      ...(holder.lockDelay === undefined ? [] : [['Delay after a loss', duration(holder.lockDelay)] as const]),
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

function operationsOn(holder: Holder, lock: LockDetails): HTMLElement {
  const { name } = lock;
  const { token, label, session, lease } = holder;
  const who = { name: label === '' ? `session ${session}` : label };
  const body = { name, token };
  const request: Operation = {
    operation: 'ask',
    title: 'Ask to release',
    body,
    affected: [who, ' is asked to release ', { name }, '.', ...successorAt(lock)],
    warning: 'Nothing else happens: the program decides.',
  };
  const loss =
    session === 0
      ? [lease === true ? 'The lease on ' : 'The sticky hold on ', { name }, ` with token ${token} ends.`]
      : [who, ' loses ', { name }, ` with token ${token}.`];
  const delayMs = Math.max(holder.lockDelay ?? 0, lock.lockDelay ?? 0);
  const delay = delayMs === 0 ? '' : ` Nobody gets the lock until its delay of ${duration(delayMs)} has passed.`;
  const notice =
    session === 0
      ? 'It has no process that could be told, so work under it may go on. Only fencing tokens stop its writes.'
      : 'The next holder may start before this one notices. Until then only fencing tokens stop its writes.';
  return element(
    'div',
    { class: 'buttons' },
    session === 0 ? undefined : operationButton('Ask to release …', request),
    operationButton('Release by force …', {
      operation: 'release',
      title: 'Release by force',
      body,
      affected: [...loss, delay, ...successorAt(lock)],
      warning: notice,
    }),
  );
}

function successorAt({ queue }: LockDetails): readonly TextPart[] {
  const next = queue.find(({ disconnected }) => disconnected !== 'passed-over');
  if (next === undefined) return [queue.length === 0 ? ' Nobody waits for it.' : ' Its waiters are disconnected.'];
  return [' Next in the queue is ', { name: next.label === '' ? `session ${next.session}` : next.label }, '.'];
}

function causeView({ explained }: LockDetails): HTMLElement | undefined {
  if (explained === null) return undefined;
  const { waiter, chain } = explained;
  const remark = `the request at position ${waiter.position}`;
  return section('cause', 'Why it waits', { remark, content: [chainView(chain, 'chain')] });
}

/** Requests for one lock can wait for different reasons, because they have other modes or need further locks. */
function causeButton({ request }: Waiter, { explained }: LockDetails): HTMLElement {
  const isShown = String(request === explained?.waiter.request);
  const attributes = { 'data-request': request, 'data-focus': `why ${request}`, 'aria-pressed': isShown };
  return element('button', { type: 'button', ...attributes }, 'Why?');
}

function queueView(lock: LockDetails): HTMLElement {
  const { queue, waiting, asOf } = lock;
  const columns = [
    { title: 'Position' },
    { title: 'Process' },
    { title: 'Mode' },
    { title: 'Waits', isNumber: true },
    { title: 'Chain', isNumber: true },
  ];
  const rows = queue.map((waiter) => ({
    key: waiter.request,
    cells: [...waiterCells(waiter, asOf.now), causeButton(waiter, lock)],
  }));
  const remark =
    waiting > queue.length ? [`The first ${queue.length} of ${waiting}. `, commandFor(waiting)] : undefined;
  const content = waiting === 0 ? quiet('Nobody waits.') : table('Waiting requests', columns, rows);
  return section('queue', 'Queue', { remark, content: [content] });
}

/** The way to so many holders or waiters. The name is left out, because a shell could take it for a command. */
const commandFor = (count: number): Child => [
  element('code', {}, 'holdfast locks NAME'),
  count < listedMax ? ' shows all.' : ` shows the first ${listedMax}.`,
];

const waiterCells = (waiter: Waiter, now: number): readonly Child[] => [
  String(waiter.position),
  [partyName(waiter), ownerOf(waiter), disconnectedMark(waiter), metadataLine(waiter)],
  waiter.mode,
  duration(now - waiter.since),
];

function eventsView({ events, hasMoreEvents, eventsSince, asOf: { now } }: LockDetails): HTMLElement {
  const list = element(
    'ol',
    { class: 'timeline' },
    events.map(({ time, text }) =>
      element('li', {}, element('time', {}, clockTime(time, now)), element('p', {}, sentence(text, 'event'))),
    ),
  );
  const since = eventsSince === null ? undefined : `since ${clockTime(eventsSince, now)}`;
  const remark = hasMoreEvents ? `the latest ${events.length}` : since;
  const content = events.length === 0 ? quiet('Nothing is known of it.') : list;
  return section('events', 'Recent events', { remark, content: [content] });
}
