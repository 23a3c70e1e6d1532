import {
  firstLevel,
  foundersCodec,
  type MemberSettings,
  memberSettingsCodec,
  type RecordedFounders,
} from '../commands/index.ts';
import { sealRow } from './cluster/seal.ts';
import type { RequestRecord } from './records.ts';
import { registerRows } from './register-rows.ts';
import { resultForm } from './result-rows.ts';
import type { RowForm, RowTuple } from './row-format/changed-rows.ts';
import {
  claimForms,
  delayForm,
  limitForm,
  lossForm,
  requestForm,
  rowLetters,
  rowsVersion,
  runForm,
  sessionForm,
} from './rows.ts';
import type { TableState } from './state.ts';

/** It has the logged time only after the first time record, and so never below level 6. */
export function countersRow({ counters, timeLimits: { loggedMs } }: TableState): RowTuple {
  const { index, time, tokens, arrivals, sessions } = counters;
  const cells = [rowsVersion, index, time, tokens, arrivals, sessions];
  return { key: rowLetters.counters, value: loggedMs === 0 ? cells : [...cells, loggedMs] };
}

/**
 * Written only above level 1, so that the rows of a cluster at level 1 are those of release 0.1.0. It is the first row,
 * so that a reader knows the level before it reads the others.
 */
export const levelRow = (level: number): RowTuple => ({ key: rowLetters.level, value: [level] });

export const memberSettingsRow = (settings: MemberSettings): RowTuple => ({
  key: rowLetters.memberSettings,
  value: memberSettingsCodec.flatCells(settings),
});

export const foundersRow = (founders: RecordedFounders): RowTuple => ({
  key: rowLetters.founders,
  value: foundersCodec.flatCells(founders),
});

/**
 * Every row of the table in key order. Equal tables have equal rows, regardless of their history. This reads the whole
 * table, and must be completed before the table changes.
 */
export function* canonicalRows(state: TableState): Generator<RowTuple, void> {
  if (state.level > firstLevel) yield levelRow(state.level);
  if (state.counters.index > 0) yield countersRow(state);
  const sessions = [...state.sessions.values()];
  const bySequence = (a: RequestRecord, b: RequestRecord) => a.sequence - b.sequence;
  const holds = [...sessions, state.orphanSession]
    .flatMap((session) => [...session.holds.values()])
    .sort((a, b) => a.token - b.token);
  const waiters = sessions
    .flatMap((session) => [...session.waiters.values()].flatMap((record) => record.details?.group ?? [record]))
    .sort((a, b) => a.arrival - b.arrival);
  yield* written(
    runForm,
    [...state.runs.values()].sort((a, b) => (a.node < b.node ? -1 : 1)),
  );
  if (state.founders !== undefined) yield foundersRow(state.founders);
  yield* written(
    limitForm,
    [...state.locks.values()].filter(({ isKept }) => isKept).sort((a, b) => (a.name < b.name ? -1 : 1)),
  );
  yield* registerRows(state.registers);
  if (state.seal.phase !== 'none') yield sealRow(state.seal);
  yield* written(sessionForm, sessions);
  yield* written(claimForms.hold, holds);
  const losses = sessions.flatMap((session) => [...session.losses.values()]).sort((a, b) => a.token - b.token);
  yield* written(lossForm, losses);
  yield* written(
    delayForm,
    [...state.delayed].sort((a, b) => (a.lock.name < b.lock.name ? -1 : 1)),
  );
  yield* written(claimForms.waiter, waiters);
  for (const { requests } of sessions) yield* written(requestForm, [...requests.values()].sort(bySequence));
  if (state.memberSettings !== undefined) yield memberSettingsRow(state.memberSettings);
  yield* state.adminChanges.rows;
  yield* written(
    resultForm,
    [...state.results.byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
  );
}

function* written<T>(form: RowForm<T>, rows: readonly T[]): Generator<RowTuple, void> {
  for (const row of rows) yield { key: form.key(row), value: form.value(row) };
}
