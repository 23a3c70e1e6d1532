import {
  answerField,
  areSameOptions,
  confirmLevel,
  exclusiveField,
  FieldError,
  field,
  firstLevel,
  foundersCodec,
  homeCodec,
  kindOf,
  type Mode,
  memberSettingsCodec,
  modeField,
  optionsField,
  type Part,
  type RequestBody,
  type TableLimits,
  type WriteBody,
} from '../commands/index.ts';
import { readyWaiter } from './absence.ts';
import { adminChangesKey } from './cluster/admin-changes.ts';
import { restoreSeal } from './cluster/seal.ts';
import {
  formGroup,
  Lock,
  LockDelay,
  LockRecord,
  type LockRecordDetails,
  leaseDetails,
  noSessionId,
  type RequestFingerprint,
  RequestRecord,
  type Revocation,
  Session,
} from './records.ts';
import { restoreRegister } from './register-rows.ts';
import { restoreResult } from './result-rows.ts';
import { nameInKey, numbersIn } from './row-format/row-keys.ts';
import { claimWidths, delayField, fingerprintField, rowLetters, rowsVersion } from './rows.ts';
import { newState, type TableState } from './state.ts';
import { startDelay, startHoldLimit, startKeeping, startMaxHold } from './time-limit-starts.ts';

/** A stored row is invalid, or the rows do not match each other. The data read so far must not be used. */
export class MalformedRowError extends Error {
  override readonly name: string = 'MalformedRowError';
  /** The key of the invalid row, shortened if necessary. Undefined if the rows contradict each other as a whole. */
  readonly key: string | undefined;

  constructor(key: string | undefined, reason: string) {
    super(key === undefined ? `The table's rows do not fit: ${reason}.` : `Row ${field.shown(key)}: ${reason}.`);
    this.key = key;
  }
}

/** Builds the state from rows in key order, and verifies each row and the whole. */
export class TableRestorer {
  readonly #state: TableState;
  /** The locks that have waiters. */
  readonly #awaited = new Set<Lock>();
  #lastKey = '';

  constructor(limits: TableLimits) {
    this.#state = newState(limits);
  }

  add({ key, value }: { readonly key: string; readonly value: unknown }): void {
    try {
      if (key <= this.#lastKey) throw new FieldError('it does not come after the row before');
      const isFirst = this.#lastKey === '' || this.#lastKey === rowLetters.level;
      if (isFirst && key !== rowLetters.counters && key !== rowLetters.level) {
        throw new FieldError('the row of counters is not first');
      }
      this.#lastKey = key;
      this.#read(key, value);
    } catch (error) {
      if (error instanceof FieldError) throw new MalformedRowError(key, error.message);
      throw error;
    }
  }

  finish(): TableState {
    const { sessions, totals } = this.#state;
    if (this.#lastKey === rowLetters.level) throw new MalformedRowError(undefined, 'a level, but no counters');
    let waiting = 0;
    for (const { requests } of sessions.values()) {
      for (const { answer } of requests.values()) waiting += answer.kind === 'queued' ? 1 : 0;
    }
    const awaited = [...sessions.values()].reduce((sum, { waiters }) => sum + waiters.size, 0);
    if (waiting !== awaited) {
      throw new MalformedRowError(undefined, `${totals.waiters} waiters, but ${waiting} queued requests`);
    }
    for (const lock of this.#awaited) {
      if (readyWaiter(lock, this.#state.owners) !== undefined) {
        throw new MalformedRowError(
          undefined,
          `${field.shown(lock.name)} has a queue whose first request could be granted`,
        );
      }
    }
    return this.#state;
  }

  #read(key: string, value: unknown): void {
    switch (key[0]) {
      case rowLetters.level:
        this.#level(value);
        break;
      case rowLetters.counters:
        this.#counters(value);
        break;
      case rowLetters.run:
        this.#run(key, value);
        break;
      case rowLetters.limit:
        this.#limit(key, value);
        break;
      case rowLetters.register:
        restoreRegister(this.#state.registers, { key, value }, this.#state.counters.tokens);
        break;
      case rowLetters.seal:
        restoreSeal(this.#state.seal, value);
        break;
      case rowLetters.session:
        this.#session(key, value);
        break;
      case rowLetters.hold:
        this.#hold(key, value);
        break;
      case rowLetters.loss:
        this.#loss(key, value);
        break;
      case rowLetters.delay:
        this.#delay(key, value);
        break;
      case rowLetters.waiter:
        this.#waiter(key, value);
        break;
      case rowLetters.request:
        this.#request(key, value);
        break;
      case rowLetters.memberSettings:
        if (key === adminChangesKey) this.#state.adminChanges.restore(value);
        else this.#state.memberSettings = memberSettingsCodec.parse(value, 'it');
        break;
      case rowLetters.founders:
        this.#state.founders = foundersCodec.parse(value, 'it');
        break;
      case rowLetters.result:
        this.#result(key, value);
        break;
      default:
        throw new FieldError('it is of no known kind');
    }
  }

  #level(value: unknown): void {
    const [level] = field.tupleOf(value, 'it', 1);
    this.#state.level = field.positive(level, 'its level');
    // A cluster at the first level has no such row, and equal tables have equal rows.
    if (this.#state.level === firstLevel) throw new FieldError(`its level is ${firstLevel}, expected a higher one`);
  }

  #counters(value: unknown): void {
    const [[version, index, time, tokens, arrivals, sessions], loggedMs] = withOptionalCell(value, 6);
    if (version !== rowsVersion) {
      throw new FieldError(`its version is ${field.shown(version)}, expected ${rowsVersion}`);
    }
    const { counters } = this.#state;
    counters.index = field.positive(index, 'its index');
    counters.time = field.nonNegative(time, 'its time');
    counters.tokens = field.nonNegative(tokens, 'its token counter');
    counters.arrivals = field.nonNegative(arrivals, 'its counter of arrivals');
    counters.sessions = field.nonNegative(sessions, 'its counter of sessions');
    if (loggedMs !== undefined) this.#state.timeLimits.load(field.positive(loggedMs, 'its logged time'));
  }

  #run(key: string, value: unknown): void {
    const node = field.nodeId(key.slice(1), 'its node');
    const [incarnation, run, boot, retired] = field.tupleOf(value, 'it', 4);
    this.#state.runs.set(node, {
      node,
      incarnation: field.nonce(incarnation, 'its incarnation'),
      run: field.positive(run, 'its run'),
      boot: field.boot(boot, 'its boot'),
      retired: field.tuple(retired, 'its retired').map((one) => field.nonce(one, 'a retired incarnation')),
      isPersisted: true,
    });
  }

  #session(key: string, value: unknown): void {
    const { sessions, sessionsByNonce, counters } = this.#state;
    const [id] = numbersIn(key, 1);
    const width = field.tuple(value, 'it').length === 9 ? 9 : 7;
    const [nonce, ttlMs, label, home, openedAt, version, mark, ...more] = field.tupleOf(value, 'it', width);
    const session = new Session({
      id,
      nonce: field.nonce(nonce, 'its nonce'),
      ttlMs: field.ttlMs(ttlMs, 'its TTL'),
      label: field.label(label, 'its label'),
      home: homeCodec.parse(home, 'its home'),
      openedAt: field.nonNegative(openedAt, 'its time'),
    });
    session.version = field.positive(version, 'its version');
    session.mark = field.nonNegative(mark, 'its mark');
    session.isPersisted = true;
    if (more.length > 0) this.#presence(session, more);
    notAbove(id, counters.sessions, 'session');
    if (sessionsByNonce.has(session.nonce)) throw new FieldError('its nonce is that of another session');
    sessions.set(id, session);
    sessionsByNonce.set(session.nonce, session);
    this.#state.siblings.add(session);
  }

  #presence(session: Session, [presence, host]: readonly unknown[]): void {
    session.host = homeCodec.parse(host, 'its host');
    if (presence === 'present' && session.host !== undefined) return;
    if (presence !== 'disconnected' && presence !== 'absent') {
      throw new FieldError(`its presence is ${field.shown(presence)}, expected "disconnected" or "absent"`);
    }
    session.presence = presence;
    this.#state.marked.add(session.id);
  }

  #limit(key: string, value: unknown): void {
    const name = field.lockName(nameInKey(key), 'its name');
    const [limit] = field.tupleOf(value, 'it', 1);
    const lock = new Lock(name, 'semaphore', field.permits(limit, 'its limit'));
    lock.isKept = true;
    lock.isPersisted = true;
    this.#state.locks.set(name, lock);
  }

  #hold(key: string, value: unknown): void {
    const record = this.#record(value, 0);
    const { lock, session } = record;
    [record.token] = numbersIn(key, 1);
    notAbove(record.token, this.#state.counters.tokens, 'token');
    if (record.details?.upgrades !== undefined) throw new FieldError('it is a hold that waits for an upgrade');
    // A lowered limit may stay exceeded until enough holders have released the semaphore.
    if (!lock.isKept && !lock.admits(record.mode, record.permits)) {
      throw new FieldError('it conflicts with another hold of its lock');
    }
    if (record.details?.owner !== undefined) this.#state.owners.add(record.details.owner, record);
    if (hasBegun(value)) this.#begun(record, value);
    if (record.isLease) this.#lease(record, value);
    else if (session === this.#state.orphanSession && !record.isSticky)
      throw new FieldError('it has no session, but is not sticky');
    if (record.isSticky) this.#state.totals.sticky += 1;
    lock.enter(record);
    session.holds.set(record.token, record);
    this.#state.totals.holds += 1;
  }

  #lease(record: LockRecord, value: unknown): void {
    const { orphanSession, timeLimits, totals } = this.#state;
    if (record.session !== orphanSession || record.mode !== 'X') {
      throw new FieldError('it is a lease, but has a session or is not exclusive');
    }
    startHoldLimit(this.#state, record, timeLimits.countField(field.tuple(value, 'it').at(-1)));
    totals.leases += 1;
  }

  #begun(record: LockRecord, value: unknown): void {
    if (record.details?.options?.holdMsMax === undefined) throw new FieldError('it has begun, but is not bounded');
    const { timeLimits } = this.#state;
    const [, last] = withOptionalCell(value, claimWidths.begun);
    if (!Array.isArray(last)) return startMaxHold(this.#state, record, timeLimits.loggedFromField(last));
    const count = timeLimits.countField(last);
    field.positive(count.extensions, 'its extensions');
    startHoldLimit(this.#state, record, count);
  }

  #loss(key: string, value: unknown): void {
    const [token] = numbersIn(key, 1);
    notAbove(token, this.#state.counters.tokens, 'token');
    const [id, ...cells] = field.tuple(value, 'it');
    const session = this.#sessionAt(field.positive(id, 'its session'));
    if (session.holds.has(token)) throw new FieldError('its hold still exists');
    session.losses.set(token, revocationField([session, token], cells));
  }

  #delay(key: string, value: unknown): void {
    const [cells, loggedFrom] = withOptionalCell(value, 4);
    const { name, mode, limit, token, ms } = delayField(key, cells, modeField);
    notAbove(token, this.#state.counters.tokens, 'token');
    const lock = this.#lockAt(name, mode, limit);
    lock.delay = new LockDelay(lock, token, ms);
    lock.delay.isPersisted = true;
    this.#state.delayed.add(lock.delay);
    startDelay(this.#state, lock.delay, this.#state.timeLimits.loggedFromField(loggedFrom));
  }

  #waiter(key: string, value: unknown): void {
    const [arrival] = numbersIn(key, 1);
    const record = this.#record(value, arrival);
    if (hasBegun(value) || record.isLease) throw new FieldError('it waits, but has begun');
    const { lock, session, details } = record;
    notAbove(arrival, this.#state.counters.arrivals, 'arrival');
    const first = session.waiters.get(record.sequence);
    if (first === undefined) session.waiters.set(record.sequence, record);
    else joinGroup(first, record);
    if (details?.upgrades?.pendingUpgrade !== undefined) throw new FieldError('its hold waits for an upgrade already');
    lock.enqueue(record);
    this.#awaited.add(lock);
    if (record.isSticky) this.#state.totals.sticky += 1;
    if (details?.owner !== undefined) this.#state.owners.add(details.owner, record);
    this.#state.totals.waiters += 1;
  }

  #record(value: unknown, arrival: number): LockRecord {
    const cells = field.tuple(value, 'it');
    // Most of up to two million rows are plain, so nothing is allocated for them that is not kept.
    const isPlain = cells.length === claimWidths.plain;
    if (!isPlain)
      field.tupleOf(cells, 'it', detailsWidths.find((known) => known === cells.length) ?? claimWidths.withDetails);
    const [name, sessionId, sequence, mode, since] = cells;
    const isOrphan = arrival === 0 && sessionId === noSessionId;
    const session = isOrphan ? this.#state.orphanSession : this.#sessionAt(field.positive(sessionId, 'its session'));
    const read = isPlain ? exclusiveField(mode, 'its mode') : modeField(mode, 'its mode');
    const details = isPlain ? undefined : detailsField(cells.slice(claimWidths.plain), session);
    const lock = this.#lockAt(field.lockName(name, 'its name'), read, details?.limit ?? 0);
    if (details?.upgrades !== undefined && details.upgrades.lock !== lock)
      throw new FieldError('its hold is another one');
    const record = new LockRecord({
      lock,
      session,
      sequence: field.positive(sequence, 'its sequence'),
      mode: read,
      arrival,
      since: field.nonNegative(since, 'its time'),
      details,
    });
    record.isPersisted = true;
    return record;
  }

  #request(key: string, value: unknown): void {
    const [id, sequence] = numbersIn(key, 2);
    const session = this.#sessionAt(id);
    const [asked, answer] = field.tupleOf(value, 'it', 2);
    const first = { asked: fingerprintField(asked, 'its request'), answer: answerField(answer, 'its answer') };
    const request = new RequestRecord(session, sequence, first);
    request.isPersisted = true;
    const waiter = session.waiters.get(sequence);
    const fits = waiter === undefined ? first.answer.kind !== 'queued' : isWaiterOf(waiter, first.asked);
    if (!fits || (waiter !== undefined && first.answer.kind !== 'queued')) {
      throw new FieldError('its answer and the queues do not fit');
    }
    if (sequence <= session.mark && waiter === undefined && !isHeld(request) && this.#state.level < confirmLevel) {
      throw new FieldError('its sequence is not above the mark of its session');
    }
    session.requests.set(sequence, request);
  }

  #result(key: string, value: unknown): void {
    const { results, counters, locks, timeLimits } = this.#state;
    const [cells, loggedFrom] = withOptionalCell(value, 3);
    const result = restoreResult(results, key, cells);
    const { name, token, keepMs } = result;
    notAbove(token, counters.tokens, 'token');
    if (keepMs === 0 && locks.get(name)?.kind !== 'exclusive') throw new FieldError('it is neither kept nor awaited');
    if (keepMs > 0) startKeeping(this.#state, result, timeLimits.loggedFromField(loggedFrom));
    else if (loggedFrom !== undefined) throw new FieldError('it is not kept, but its time runs');
  }

  #sessionAt(id: number): Session {
    const session = this.#state.sessions.get(id);
    if (session === undefined) throw new FieldError(`it belongs to session ${id}, which is not there`);
    return session;
  }

  #lockAt(name: string, mode: Mode, limit: number): Lock {
    const known = this.#state.locks.get(name);
    if (known !== undefined) {
      if (known.kind !== kindOf(mode)) throw new FieldError('it is of another kind than others of its name');
      if (known.limit !== limit && !known.isKept) throw new FieldError('it has another limit than others of its name');
      return known;
    }
    const lock = new Lock(name, kindOf(mode), limit);
    this.#state.locks.set(name, lock);
    return lock;
  }
}

const detailsWidths: readonly number[] = [
  claimWidths.lease,
  claimWidths.withOwner,
  claimWidths.withOptions,
  claimWidths.begun,
  claimWidths.logged,
];

const hasBegun = (claim: unknown): boolean => field.tuple(claim, 'it').length >= claimWidths.begun;

/** Splits a row into its first `width` cells, and the one more that it may have. */
function withOptionalCell(value: unknown, width: number): readonly [readonly unknown[], unknown] {
  const cells = field.tuple(value, 'it');
  if (cells.length === width + 1) return [cells.slice(0, width), cells[width]];
  return [field.tupleOf(cells, 'it', width), undefined];
}

/** The parts of one request are consecutive and in the order of the request. */
function joinGroup(first: LockRecord, record: LockRecord): void {
  if (first.details === undefined || record.details === undefined) throw new FieldError('its acquire waits already');
  if (first.details.upgrades !== undefined || record.details.upgrades !== undefined) {
    throw new FieldError('its upgrade is part of a request for several locks');
  }
  formGroup([...(first.details.group ?? [first]), record]);
}

function detailsField(cells: readonly unknown[], session: Session): LockRecordDetails {
  if (cells.length === claimWidths.lease - claimWidths.plain) return leaseDetails(field.owner(cells[0], 'its id'));
  const [permits, limit, upgraded, owner, reentries, options, begun] = cells;
  if (begun !== undefined && begun !== true) throw new FieldError('its last value is not true');
  const token = field.nonNegative(upgraded, 'its hold');
  const upgrades = token === 0 ? undefined : session.holds.get(token);
  if (token > 0 && upgrades?.mode !== 'U') throw new FieldError('its hold is not there, or not upgradeable');
  return {
    permits: field.permits(permits, 'its permits'),
    limit: field.nonNegative(limit, 'its limit'),
    upgrades,
    owner:
      owner === undefined || (owner === null && options !== undefined) ? undefined : field.owner(owner, 'its owner'),
    reentries: cells.length > 3 ? field.nonNegative(reentries, 'its reentries') : 1,
    options: options === undefined ? undefined : optionsField(options, 'its options'),
    timeLimit: undefined,
    group: undefined,
  };
}

const isHeld = ({ session, sequence, answer }: RequestRecord): boolean =>
  answer.kind === 'granted' && session.holds.get(answer.token)?.sequence === sequence;

function notAbove(number: number, counter: number, what: string): void {
  if (number > counter) throw new FieldError(`its ${what} is ${number}, but the counter is at ${counter}`);
}

/** Whether this waiter, together with its group, belongs to the request `asked`. */
function isWaiterOf(waiter: LockRecord, asked: RequestFingerprint | RequestBody | WriteBody): boolean {
  const { details, lock } = waiter;
  switch (asked.kind) {
    case 'acquire':
      return details === undefined && lock.name === asked.name;
    case 'acquire-all': {
      const records = details?.group ?? [waiter];
      if (!areSameOptions(details?.options, asked.options)) return false;
      return records.length === asked.parts.length && records.every((record, at) => isOfPart(record, asked.parts[at]));
    }
    case 'upgrade':
      return lock.name === asked.name && details?.upgrades?.token === asked.token;
    case 'guarded':
      return isWaiterOf(waiter, asked.request);
    default:
      return false;
  }
}

const isOfPart = ({ lock, mode, permits, details }: LockRecord, part: Part | undefined): boolean =>
  part !== undefined &&
  details?.upgrades === undefined &&
  lock.name === part.name &&
  mode === part.mode &&
  permits === part.permits &&
  (details?.limit ?? 0) === part.limit;

/**
 * Reads the value of a revoked hold, without the session id at its beginning. Throws a `FieldError` if it is invalid.
 */
function revocationField([session, token]: readonly [Session, number], cells: readonly unknown[]): Revocation {
  const [name, operator, actor, reason, handedOver] = field.tupleOf(cells, 'it', cells.length === 5 ? 5 : 4);
  if (handedOver !== undefined && handedOver !== true) throw new FieldError('its last value is not true');
  return {
    session,
    name: field.lockName(name, 'its name'),
    token,
    by: {
      session: field.positive(operator, 'the session that revoked it'),
      actor: field.actor(actor, 'its actor'),
      reason: field.reason(reason, 'its reason'),
    },
    isHandedOver: handedOver === true,
    isPersisted: true,
  };
}
