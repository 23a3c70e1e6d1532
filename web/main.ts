import type { Overview } from '../src/dashboard/answers.ts';
import { listAddress, lockInAddress } from './address.ts';
import { element, focusOn, update } from './elements.ts';
import { LockView } from './lock-view.ts';
import { LocksView } from './locks-view.ts';
import { offerOperations } from './operation-dialog.ts';
import { contentionView, healthView, membersView, timelineView, unknownView, waitsView } from './overview-view.ts';
import { Part } from './part.ts';
import { Poll } from './poll.ts';
import { keepScrollPlace, leaveList, returnToList, returnToScrollPlace, scrollToWhenLoaded } from './scroll-place.ts';
import { takeSecretFromAddress } from './secret.ts';
import { secretForm } from './secret-form.ts';
import { ask } from './server.ts';
import { SessionsView } from './sessions-view.ts';
import { offerThemes } from './theme.ts';
import { clockTime, duration } from './times.ts';
import { visibleRuns } from './visible-text.ts';

const everyMs = 2_000;

/** An element of `index.html`. */
function byId(id: string): HTMLElement {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`index.html has no element ${id}`);
  return found;
}

const view = byId('view');
const oldMark = byId('old-mark');
let shown: 'nothing' | 'overview' | 'lock' = 'nothing';
/** The address of the first page, to which the page of a lock leads back. */
let listAt = '#/';
/** The link that opened a lock. It gets the focus when the first page is back. */
let focusAtList: string | undefined;

/** The last answer about the whole cluster. */
let overview: Overview | undefined;

/** The parts of the first page that come from one answer, each in its own place. */
const places = {
  health: element('div', { class: 'top' }, element('p', { class: 'quiet' }, 'Loading')),
  waits: element('div', {}),
  contention: element('div', {}),
  timeline: element('div', {}),
  members: element('div', {}),
};

/** Wide enough for two columns. */
const wide = matchMedia('(min-width: 1120px)');

const overviewPart = new Part(everyMs, loadOverview);
const poll = new Poll(overviewPart, showState);
const login = secretForm(() => poll.refresh());
// They stay while a lock is shown.
const locksView = new LocksView(poll);
const sessionsView = new SessionsView(poll);

function arrangeOverview(): void {
  const [locks, sessions] = [locksView.element, sessionsView.element];
  const { health, waits, contention, timeline, members } = places;
  if (wide.matches) {
    const columns = [element('div', {}, waits, locks, sessions), element('div', {}, contention, timeline, members)];
    view.replaceChildren(health, login, element('div', { class: 'columns' }, columns));
  } else view.replaceChildren(health, login, members, waits, contention, timeline, locks, sessions);
}

function showOverview(): void {
  locksView.showSearch();
  sessionsView.showSearch();
  poll.follow([locksView.part, sessionsView.part]);
  if (shown === 'overview') return;
  if (shown === 'lock') returnToList();
  shown = 'overview';
  arrangeOverview();
  document.title = 'Holdfast';
  if (focusAtList === undefined) return;
  returnToScrollPlace();
  // The lists above it may have changed.
  if (focusOn(focusAtList) || focusOn('search')) document.activeElement?.scrollIntoView({ block: 'nearest' });
}

function showLock(name: string): void {
  shown = 'lock';
  // The entry in the history keeps the way back through a reload.
  if (typeof history.state === 'string') listAt = history.state;
  else history.replaceState(listAt, '');
  const lockView = new LockView(name, listAt, poll);
  poll.follow([lockView.part]);
  view.replaceChildren(places.health, login, lockView.element);
  const title = visibleRuns(name).map(({ text }) => text);
  document.title = `${title.join('')} · Holdfast`;
  focusOn('heading');
  scrollTo(0, 0);
}

/** Shows what the address names. */
function route(): void {
  if (takeSecretFromAddress()) poll.refresh();
  document.querySelector('dialog')?.close();
  const name = lockInAddress();
  if (name === undefined) showOverview();
  else showLock(name);
}

async function loadOverview(signal: AbortSignal): Promise<void> {
  const before = overview;
  overview = await ask<Overview>('overview', {}, signal);
  // What the other parts have read without a leader must not stay below a green state.
  if (before !== undefined && before.asOf.staleSince !== overview.asOf.staleSince) poll.refresh();
  const { now, index } = overview.asOf;
  const entry = element('span', { class: 'entry' }, `, log entry ${index}`);
  update(byId('as-of'), `Node ${overview.node}, ${clockTime(now, now)}`, entry);
  update(places.waits, waitsView(overview));
  update(places.contention, contentionView(overview));
  update(places.timeline, timelineView(overview));
  update(places.members, membersView(overview));
}

function showState(): void {
  showHealth();
  showAge();
  if (!poll.parts.some(({ isLoading }) => isLoading)) returnToScrollPlace();
}

/** Marks old data in a way that is seen from every place of the page. */
function showAge(): void {
  const text = ageText();
  view.classList.toggle('old', text !== undefined);
  oldMark.hidden = text === undefined;
  update(oldMark, text);
}

/** The last answer before a refusal may lack what was no longer allowed, and so look quiet. */
const hasContent = (): boolean => overview !== undefined && overviewPart.error?.kind !== 'permission';

/** Undefined while everything that is shown is current. */
function ageText(): string | undefined {
  if (overview?.hasTable !== true || !hasContent()) return undefined;
  const { staleSince, now } = overview.asOf;
  if (staleSince === 'unknown') return 'Old data of unknown age: this node knows no leader.';
  const { late } = poll;
  if (staleSince === null) return late && `Old data, ${late.asOfText}.`;
  // Without a current answer, it is not known how long ago that was.
  const ago = overviewPart.isOld ? '' : `, ${duration(now - staleSince)} ago: this node knows no leader`;
  return `Old data, as of ${clockTime(staleSince, now)}${ago}.`;
}

/** Shows the state of the cluster while it is current, and else why it is unknown. */
function showHealth(): void {
  const { isOld, error, asOfText } = overviewPart;
  view.classList.toggle('empty', isOld && !hasContent());
  login.hidden = error?.kind !== 'secret';
  if (isOld) update(places.health, unknownView(error, hasContent() ? asOfText : undefined));
  else if (overview !== undefined) update(places.health, healthView(overview));
}

function onKey(event: KeyboardEvent): void {
  const { key, target } = event;
  const isTyping = target instanceof HTMLInputElement && target.type !== 'checkbox';
  if (event.ctrlKey || event.metaKey || event.altKey || isTyping || document.querySelector('dialog') !== null) return;
  if (shown === 'lock' && (key === '/' || key === 'Escape')) {
    // At once, because the next keys are meant for the search.
    history.pushState(null, '', listAt);
    route();
  }
  if (key !== '/') return;
  event.preventDefault();
  focusOn('search');
  scrollToWhenLoaded(locksView.element);
}

document.addEventListener('click', ({ target }) => {
  if (target instanceof Element && target.closest('.all-waits') !== null) locksView.showAwaited();
  const link = target instanceof Element ? target.closest('a.lock') : null;
  if (link === null || shown !== 'overview') return;
  focusAtList = link.getAttribute('data-focus') ?? undefined;
  listAt = listAddress();
  leaveList();
});
document.addEventListener('keydown', onKey);
wide.addEventListener('change', () => shown === 'overview' && arrangeOverview());
addEventListener('hashchange', route);
keepScrollPlace();
offerThemes(byId('theme'));
offerOperations(() => poll.refresh());
route();
