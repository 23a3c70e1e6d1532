import type { Mutant } from '../mutant.ts';

const table = { tests: ['test/table'] };

/** Bugs of the lock table. */
export const tableMutants: readonly Mutant[] = [
  {
    id: 'grant-to-dead-session',
    guard: 'nothing is granted to an unknown session',
    in: 'SessionTerminator',
    find: '        locks.endWait(waiter);\n',
    plant: '',
    killer: { ...table, seeds: 100 },
  },
  {
    id: 'token-from-request',
    guard: 'tokens come from one counter that only grants raise',
    in: 'Locks',
    find: "other holds');\n    record.token = token;",
    plant: "other holds');\n    record.token = record.sequence;",
    killer: { ...table, seeds: 100 },
  },
  {
    id: 'expiry-without-version',
    guard: 'an expiry is void if the session was active after it was proposed (S84)',
    in: 'Table',
    find: 'if (known !== undefined && known.version !== version) return;',
    plant: 'if (known !== undefined && version < 0) return;',
    killer: { ...table, seeds: 200 },
  },
  {
    id: 'cancel-leaks-grant',
    guard: 'a cancel that arrives after the grant reports the grant (S89)',
    in: 'WaiterRemoval',
    find: "if (request.answer.kind === 'granted') return { kind: 'already-granted', token: request.answer.token };",
    plant: "if (request.answer.kind === 'granted') return answers.cancelled;",
    killer: { ...table, seeds: 100 },
  },
  {
    id: 'cancel-before-request',
    guard: 'a request that a cancel overtook is never executed',
    in: 'WaiterRemoval',
    find:
      '      this.#context.sessions.remember(session, target, ' +
      "{ asked: { kind: 'withdrawn' }, answer: answers.cancelled });\n",
    plant: '',
    killer: table,
  },
  {
    id: 'executed-twice',
    guard: 'a repeated sequence is answered, not executed (S81)',
    in: 'Table',
    find: 'if (earlier !== undefined) return earlier.isRepeatedBy(command) ? earlier.answer : answers.mismatch;',
    plant: 'if (earlier?.isRepeatedBy(command) === false) return answers.mismatch;',
    killer: { ...table, seeds: 100 },
  },
  {
    id: 'stale-executed',
    guard: 'a request below the mark is not executed',
    in: 'Table',
    find: 'if (command.sequence <= session.mark) return answers.stale;',
    plant: 'if (command.sequence < 0) return answers.stale;',
    killer: table,
  },
  {
    id: 'release-of-newer-hold',
    guard: 'a release frees the hold of its token and no other (S88)',
    in: 'Requests',
    find: 'const hold = session.holds.get(token);\n    if (hold?.lock.name !== name) {\n      this.#sessions',
    plant:
      'const hold = [...session.holds.values()].find((one) => one.lock.name === name && token > 0);\n    if (hold === undefined) {\n      this.#sessions',
    killer: table,
  },
  {
    id: 'last-in-first-out',
    guard: 'the queue is served in its order',
    in: 'Grants',
    find: 'for (let head = this.#locks.readyAt(lock); head !== undefined; head = this.#locks.readyAt(lock)) {',
    plant: 'for (let head = [...lock.queue].at(-1); head?.isAdmitted === true; head = [...lock.queue].at(-1)) {',
    killer: { ...table, seeds: 100 },
  },
  {
    id: 'two-holders',
    guard: 'a mode is granted only together with compatible modes',
    in: 'Lock',
    find: '        return this.holders.length === 0;\n',
    plant: '        return this.holders.length <= 1;\n',
    killer: { ...table, seeds: 100 },
  },
  {
    id: 'answers-not-persisted',
    guard: 'answers are part of checkpoint and snapshot (S67, S81)',
    in: 'Table',
    find: 'kind.takeInto(rows, countMax);',
    plant: 'kind.takeInto(kind === requests ? [] : rows, countMax);',
    killer: { ...table, seeds: 100 },
  },
  {
    id: 'tokens-not-persisted',
    guard: 'the token counter is part of checkpoint and snapshot (S67, S91)',
    in: 'TableRestorer',
    find: 'counters.tokens = field.nonNegative(',
    plant: 'counters.tokens = 0 * field.nonNegative(',
    killer: { ...table, seeds: 100 },
  },
  {
    id: 'old-run-supersedes',
    guard: 'a run that is not above the recorded one is refused (S104)',
    in: 'classifyStart',
    find: "return started.run > recorded.run ? 'new' : 'refused';",
    plant: "return started.run !== recorded.run ? 'new' : 'refused';",
    killer: table,
  },
  {
    id: 'holds-outlive-their-process',
    guard: 'a newer run of a node ends the sessions of the earlier ones',
    in: 'Table',
    find: "if (isCurrent) this.#requests.endings.endAll(this.#sessions.endedBy(command), 'superseded', emit);",
    plant: "if (!isCurrent) this.#requests.endings.endAll(this.#sessions.endedBy(command), 'superseded', emit);",
    killer: { ...table, seeds: 100 },
  },
];
