import type { AsOf, Contention, Holder, LongWait, Member, Overview } from '../src/dashboard/answers.ts';
import { chainView } from './chain-view.ts';
import { type Child, element } from './elements.ts';
import { lockLink, nameText, otherHolders, ownerOf, partyName, sentence, stickyMark } from './names.ts';
import { noAnswer, type ServerError } from './server.ts';
import { quiet, section, table } from './tables.ts';
import { clockTime, duration } from './times.ts';

const levels = {
  good: 'Locks are granted',
  warning: 'Locks are granted, with warnings',
  // The other nodes may still grant locks. The sentence below the label says what is known of them.
  bad: 'Locks are not granted through this node',
} as const;

/** The state of the cluster in one sentence. */
export const healthView = ({ health, hasTable, asOf }: Overview): HTMLElement =>
  element(
    'section',
    { class: `health ${health.level}`, 'aria-label': 'Health of the cluster' },
    element('p', { class: 'state' }, levels[health.level]),
    element('h1', { 'aria-live': 'polite' }, nameText(health.sentence)),
    health.detail === '' ? undefined : element('p', {}, nameText(health.detail)),
    health.remarks.map((remark) => element('p', {}, nameText(remark))),
    hasTable ? stalenessView(asOf) : undefined,
  );

function stalenessView({ staleSince, now }: AsOf): HTMLElement | undefined {
  if (staleSince === null) return undefined;
  const text =
    staleSince === 'unknown'
      ? 'Everything below may be out of date. Its age is unknown, because this node was not seen up to date with a leader.'
      : `Everything below is as of ${clockTime(staleSince, now)}, ${duration(now - staleSince)} ago, when this node last knew a leader.`;
  return element('p', {}, text);
}

const advice: Readonly<Record<ServerError['kind'] | 'overdue', string>> = {
  overdue: 'It may be paused, busy, or waiting for a node. "holdfast doctor" asks the nodes themselves.',
  silence: 'Check the process that serves this page. "holdfast doctor" asks the nodes themselves.',
  cluster: 'The server of this page works. Run "holdfast doctor" to check the nodes.',
  secret:
    'Each start of the dashboard makes a new secret. The new link is on the terminal that started it. Without a terminal, "holdfast ui" prints the path of a file with the link, and "holdfast serve" writes the secret to .ui-token in its data directory. To watch nodes restart, use "holdfast ui", or keep one secret with --ui-token-file.',
  permission:
    'The nodes refuse the process that serves this page. Check its certificate or token: it needs a rule with "inspect": ["*"].',
  login: '',
  refusal: '',
};

/** Replaces the state of the cluster when it is unknown. Without an `error`, the answer is overdue. */
export const unknownView = (error: ServerError | undefined, asOfText: string | undefined): HTMLElement =>
  element(
    'section',
    { class: 'health bad', 'aria-label': 'Health of the cluster' },
    element('p', { class: 'state' }, 'Unknown'),
    element('h1', { 'aria-live': 'polite' }, nameText(`${error?.message ?? noAnswer}.`)),
    element('p', {}, advice[error?.kind ?? 'overdue']),
    asOfText === undefined ? undefined : element('p', {}, `Everything below is ${asOfText}. The page keeps trying.`),
  );

/** Stands in place of statements that need all stored events. */
const reading = 'Stored events are being read.';

/** Stands in place of a section that needs the lock table or the events of the node. */
const unknownSection = (name: string, heading: string, { node, members }: Overview): HTMLElement =>
  section(name, heading, {
    content: [
      quiet('Unknown: node ', nameText(node), members.length === 0 ? ' knows no cluster.' : ' does not serve.'),
    ],
  });

/** Says that a list is empty. Without a leader, a node does not learn what happens. */
function nothingText({ isReading, asOf }: Overview, text: string): HTMLElement {
  if (asOf.staleSince !== null) return quiet('Unknown: this node knows no leader.');
  return quiet(isReading ? reading : text);
}

/** The longest waits with their cause. */
export function waitsView(overview: Overview): HTMLElement {
  const { waits, awaited, waitsRemark, hasTable, asOf } = overview;
  if (!hasTable) return unknownSection('waiting', 'Longest waits', overview);
  const list = element(
    'ol',
    { class: 'waits' },
    waits.map((wait) => waitItem(wait, waits, asOf)),
  );
  const none = waitsRemark === '' ? 'No request has waited for longer than a second.' : 'No long wait is known yet.';
  const content = waits.length === 0 ? nothingText(overview, none) : list;
  const all = element('button', { type: 'button', class: 'all-waits', 'data-focus': 'all waits' }, 'Show all');
  const isShortened = waits.length > 0 && awaited > waits.length;
  const rest = isShortened ? quiet(`${waits.length} of ${awaited} locks with waiters. `, all) : undefined;
  return section('waiting', 'Longest waits', { remark: waitsRemark, content: [content, rest] });
}

const waitItem = (wait: LongWait, all: readonly LongWait[], asOf: AsOf): HTMLElement =>
  element(
    'li',
    { 'data-key': wait.name },
    element('strong', { class: 'age' }, duration(asOf.now - wait.waiter.since)),
    element(
      'div',
      {},
      element('p', { class: 'subject' }, lockLink(wait.name, 'wait', all)),
      element(
        'p',
        {},
        element('b', {}, partyName(wait.waiter)),
        ownerOf(wait.waiter),
        disconnectedMark(wait.waiter),
        ' waits',
        others(wait),
      ),
      holdersOf(wait, asOf),
      restOfChain(wait),
    ),
  );

const others = ({ waiting }: LongWait): string => (waiting < 2 ? '' : `, and ${waiting - 1} more`);

/** The line on the holders says the same as a first step that leads to them. */
function restOfChain({ name, holding, chain }: LongWait): HTMLElement | undefined {
  const [first] = chain.steps;
  const isSaid = first?.lock === name && first.blocker.kind === 'holder' && first.blocker.holding === holding;
  return chainView(chain, `chain/${name}`, isSaid ? 1 : 0);
}

function holdersOf({ holders, holding, lockDelay }: LongWait, asOf: AsOf): HTMLElement {
  const { now } = asOf;
  const [first] = holders;
  if (first === undefined) {
    const why =
      lockDelay === null ? 'Nobody holds it at the moment.' : 'Nobody holds it: its lock delay has not passed.';
    return element('p', {}, why);
  }
  return element(
    'p',
    {},
    'Held by ',
    element('b', {}, partyName(first)),
    ownerOf(first),
    otherHolders(holding),
    ` for ${duration(now - first.since)}, since ${clockTime(first.since, now)}; `,
    lifeOf(first, asOf),
  );
}

/** Follows the name of a waiter whose process has lost its connection. */
export function disconnectedMark({ disconnected }: LongWait['waiter']): Child {
  if (disconnected === null) return undefined;
  const effect = disconnected === 'passed-over' ? 'passed over' : 'keeps its turn';
  return [' ', element('span', { class: 'mark warning' }, `disconnected, ${effect}`)];
}

/** Whether the session of a holder exists. If its process is dead, the session ends within its TTL. */
export const lifeOf = ({ session, lease }: Holder, { staleSince }: AsOf): HTMLElement => {
  if (lease === true) return element('span', { class: 'mark good' }, 'needs no session');
  if (session === 0) return stickyMark();
  if (staleSince !== null) return element('span', { class: 'mark warning' }, 'session not checked: no leader');
  return element('span', { class: 'mark good' }, 'session lives');
};

/** The locks for which most requests had to wait. */
export function contentionView(overview: Overview): HTMLElement {
  const { contention, hasTable, asOf } = overview;
  if (!hasTable) return unknownSection('contention', 'Most contended', overview);
  const { locks, count, isPartial } = contention;
  const most = String(Math.max(1, ...locks.map(({ queued }) => queued)));
  const list = element(
    'ol',
    { class: 'contended' },
    locks.map(({ name, queued, cancelled }) =>
      element(
        'li',
        { 'data-key': name },
        lockLink(name, 'contended', locks),
        element('span', { class: 'count' }, countText(queued, cancelled)),
        element('progress', { value: String(queued), max: most, 'aria-hidden': 'true' }),
      ),
    ),
  );
  const content = locks.length === 0 ? nothingText(overview, 'No request had to wait.') : list;
  const rest =
    count > locks.length
      ? quiet(`${locks.length} of ${isPartial ? 'at least ' : ''}${count} contended locks.`)
      : undefined;
  return section('contention', 'Most contended', { remark: periodOf(contention, asOf.now), content: [content, rest] });
}

/** Requests that began to wait before the period can end in it. */
const countText = (queued: number, cancelled: number): string =>
  cancelled === 0 ? `${queued} waited` : `${Math.max(queued, cancelled)} waited, ${cancelled} in vain`;

const periodOf = ({ since, isPartial }: Contention, now: number): string => {
  const period = `last ${duration(now - since)}`;
  return isPartial ? `${period}, not all counted` : period;
};

/** What happened to the cluster. */
export function timelineView(overview: Overview): HTMLElement {
  const { incidents, hasOlderIncidents, completeSince, watchedSince, isReading, asOf } = overview;
  const { now } = asOf;
  if (!overview.hasTable) return unknownSection('history', 'Timeline', overview);
  const list = element(
    'ol',
    { class: 'timeline', tabindex: '0', 'aria-label': 'Timeline' },
    incidents.map(({ id, time, level, text }) =>
      element(
        'li',
        { 'data-key': String(id), class: level },
        element('time', {}, clockTime(time, now)),
        element('p', {}, sentence(text, `incident ${id}`)),
      ),
    ),
  );
  if (isReading || asOf.staleSince !== null) {
    const text = asOf.staleSince === null ? reading : 'Events may be missing: this node knows no leader.';
    return section('history', 'Timeline', { content: [incidents.length === 0 ? undefined : list, quiet(text)] });
  }
  // Events earlier in the same second may be missing.
  const since = clockTime(Math.ceil(completeSince / 1_000) * 1_000, now);
  const earlier = hasOlderIncidents
    ? `Only the latest ${incidents.length} events are shown.`
    : 'Earlier events may be missing.';
  const leaders =
    watchedSince > completeSince + 1_000
      ? ` Changes of the leader before ${clockTime(watchedSince, now)} may be missing.`
      : '';
  const content = [incidents.length === 0 ? quiet(`Nothing happened since ${since}.`) : list, quiet(earlier + leaders)];
  return section('history', 'Timeline', { remark: `complete since ${since}`, content });
}

export function membersView({ members, node }: Overview): HTMLElement {
  const columns = [{ title: 'Member' }, { title: 'Role' }, { title: 'Contact' }, { title: 'Behind', isNumber: true }];
  const rows = members.map((member, at) => ({
    // A node that is being replaced has two rows.
    key: `${at} ${member.id}`,
    cells: [
      [element('b', {}, nameText(member.id)), ' ', element('span', { class: 'address' }, nameText(member.address))],
      member.role,
      contactMark(member),
      behindText(member),
    ],
  }));
  const remark = `seen from node ${node}`;
  const content = rows.length === 0 ? quiet('It knows no cluster.') : table('Members of the cluster', columns, rows);
  return section('members', 'Members', { remark, content: [content] });
}

function behindText({ behind, isBehindAtMost }: Member): string {
  if (behind === null) return isBehindAtMost ? 'unknown' : '';
  return `${isBehindAtMost ? 'at most ' : ''}${behind} ${behind === 1 ? 'entry' : 'entries'}`;
}

const contactMark = ({ contact }: Member): HTMLElement =>
  element('span', { class: `mark ${contact === 'none' ? 'bad' : 'good'}` }, contact);
