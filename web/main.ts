import type { Overview } from '../src/dashboard/answers.ts';
import { element, focusOn, update } from './elements.ts';
import { LockView } from './lock-view.ts';
import { LocksView } from './locks-view.ts';
import { offerOperations } from './operation-dialog.ts';
import { contentionView, healthView, membersView, timelineView, unknownView, waitsView } from './overview-view.ts';
import { poll } from './poll.ts';
import { ask } from './server.ts';
import { SessionsView } from './sessions-view.ts';
import { offerThemes } from './theme.ts';
import { clockTime } from './times.ts';
import { visibleRuns } from './visible-text.ts';

const everyMs = 2_000;

/** An element of `index.html`. */
function part(id: string): HTMLElement {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`index.html has no element ${id}`);
  return found;
}

const view = part('view');
let lockView: LockView | undefined;
/** Ends the requests of the view that is shown. */
let leaving = new AbortController();
/** The link that opened a lock, which gets the focus back. */
let openedFrom: string | undefined;

/** The last answer about the whole cluster. */
let overview: Overview | undefined;

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

function fail(error: unknown): void {
  update(part('last-error'), `${messageOf(error)}.`);
}

/** The parts of the first page that come from one answer, each in its own place. */
const places = {
  health: element('div', {}, element('p', { class: 'quiet' }, 'Loading')),
  waits: element('div', {}),
  contention: element('div', {}),
  timeline: element('div', {}),
  members: element('div', {}),
};

/** Wide enough for two columns. */
const wide = matchMedia('(min-width: 1120px)');

// They stay, with what was searched for, while a lock is shown.
const locksView = new LocksView(fail);
const sessionsView = new SessionsView(fail);

function showOverview(signal: AbortSignal): void {
  const [locks, sessions] = [locksView.element, sessionsView.element];
  const { health, waits, contention, timeline, members } = places;
  const arrange = (): void => {
    if (wide.matches) {
      const columns = [element('div', {}, waits, locks, sessions), element('div', {}, contention, timeline, members)];
      view.replaceChildren(health, element('div', { class: 'columns' }, columns));
    } else view.replaceChildren(health, waits, contention, locks, timeline, members, sessions);
  };
  arrange();
  wide.addEventListener('change', arrange, { signal });
  locksView.load(signal);
  sessionsView.load(signal);
  document.title = 'Holdfast';
  if (openedFrom === undefined || !focusOn(openedFrom)) return;
  document.activeElement?.scrollIntoView({ block: 'center' });
}

function showLock(name: string, signal: AbortSignal): void {
  lockView = new LockView(name, signal, fail);
  view.replaceChildren(places.health, lockView.element);
  const title = visibleRuns(name).map(({ text }) => text);
  document.title = `${title.join('')} · Holdfast`;
  focusOn('heading');
  scrollTo(0, 0);
}

/** Shows what the address names. */
function route(): void {
  leaving.abort();
  leaving = new AbortController();
  lockView = undefined;
  const [, name] = /^#\/lock\/(.+)$/.exec(location.hash) ?? [];
  if (name === undefined) showOverview(leaving.signal);
  else showLock(decoded(name), leaving.signal);
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

async function loadOverview(): Promise<void> {
  try {
    overview = await ask<Overview>('overview');
  } catch (error) {
    return update(places.health, unknownView(messageOf(error), overview));
  }
  const { now, index } = overview.asOf;
  update(part('last-error'));
  const entry = element('span', { class: 'entry' }, `, log entry ${index}`);
  update(part('as-of'), `Node ${overview.node}, ${clockTime(now, now)}`, entry);
  update(places.health, healthView(overview));
  update(places.waits, waitsView(overview));
  update(places.contention, contentionView(overview));
  update(places.timeline, timelineView(overview));
  update(places.members, membersView(overview));
}

document.addEventListener('click', ({ target }) => {
  const link = target instanceof Element ? target.closest('a.lock') : null;
  if (link !== null) openedFrom = link.getAttribute('data-focus') ?? undefined;
});
document.addEventListener('keydown', (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog') !== null) return;
  const isTyping = event.target instanceof HTMLInputElement;
  if (event.key === '/' && !isTyping && focusOn('search')) event.preventDefault();
  if (event.key === 'Escape' && !isTyping && lockView !== undefined) location.hash = '#/';
});
addEventListener('hashchange', route);
offerThemes(part('theme'));
offerOperations(() => lockView?.refresh());
poll(loadOverview, everyMs, new AbortController().signal);
route();
