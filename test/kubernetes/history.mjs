// Judges the events of contend.mjs.
import { brokenExclusionIn } from '../support/exclusion.ts';

/** Describes each hold that overlaps another, and each token that does not exceed those of all earlier holds. */
export function violationsIn(events) {
  const { overlaps, fallingTokens } = brokenExclusionIn(holdsIn(events));
  return [
    ...overlaps.map((pair) => `two holds overlap: ${pair}`),
    ...fallingTokens.map((pair) => `a token did not rise: ${pair}`),
  ];
}

/** The events that say that a lock was lost, also by the application. */
export function lossesIn(events) {
  return events.filter(({ kind, code }) => kind === 'lost' || code === 'LOCK_LOST');
}

export function grantsIn(events) {
  return events.filter(({ kind }) => kind === 'entered' || kind === 'served');
}

/** The longest time between the first and the last event without a grant. */
export function longestPauseMs(events) {
  const times = [events[0], ...grantsIn(events), events.at(-1)].map(({ at }) => at);
  return times.slice(1).reduce((longest, at, index) => Math.max(longest, at - times[index]), 0);
}

/** A client held its lock all the time between `from` and `to`, and the application at some moment between them. */
function holdsIn(events) {
  const holds = [];
  const open = new Map();
  for (const { kind, client, lock, token, at, askedAt } of events) {
    if (kind === 'served') holds.push({ client, lock, token, from: askedAt, to: at, isVague: true });
    if (kind === 'entered') {
      open.set(client, { client, lock, token, from: at, to: Number.POSITIVE_INFINITY });
      holds.push(open.get(client));
    }
    if (kind === 'left' || kind === 'lost') open.get(client).to = at;
  }
  return holds;
}
