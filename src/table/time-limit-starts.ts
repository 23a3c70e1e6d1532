import { invariant } from './invariant.ts';
import type { LockDelay, LockRecord } from './records.ts';
import type { Result } from './result-rows.ts';
import type { TableState } from './state.ts';
import { countOf, type LimitCount } from './time-limits.ts';

// Each function gives a record its time limit, in place of one that it has. Only stored rows have a `loggedFromMs`.

export function startMaxHold(state: TableState, hold: LockRecord, loggedFromMs?: number): void {
  const ms = hold.details?.options?.holdMsMax;
  invariant(ms !== undefined, 'only a bounded hold has a time to count');
  startHoldLimit(state, hold, countOf(ms, loggedFromMs));
}

export function startHoldLimit({ timeLimits, changes }: TableState, hold: LockRecord, count: LimitCount): void {
  const { lock, token, details } = hold;
  invariant(details !== undefined, 'a plain hold has no time limit');
  const limit = { endedBy: 'overdue', name: lock.name, token, ...count } as const;
  timeLimits.end(details.timeLimit);
  details.timeLimit = timeLimits.start(limit, () => changes.holds.put(hold));
}

export function startDelay({ timeLimits, changes }: TableState, delay: LockDelay, loggedFromMs?: number): void {
  const { lock, token, ms } = delay;
  const limit = { endedBy: 'delay-over', name: lock.name, token, ...countOf(ms, loggedFromMs) } as const;
  timeLimits.end(delay.timeLimit);
  delay.timeLimit = timeLimits.start(limit, () => changes.delays.put(delay));
}

export function startKeeping({ timeLimits, changes }: TableState, result: Result, loggedFromMs?: number): void {
  const { name, token, keepMs: ms } = result;
  const limit = { endedBy: 'result-over', name, token, ...countOf(ms, loggedFromMs) } as const;
  timeLimits.end(result.timeLimit);
  result.timeLimit = timeLimits.start(limit, () => changes.results.put(result));
}
