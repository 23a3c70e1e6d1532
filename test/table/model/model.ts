import type {
  Abandon,
  AcquireAll,
  Answer,
  Cancel,
  ChangeLimit,
  Command,
  Confirm,
  Downgrade,
  Guarded,
  OpenSession,
  RecordFounders,
  Release,
  SessionRequest,
  Started,
  TableEvent,
  TableLimits,
  Upgrade,
} from '../../../src/commands/index.ts';
import { isHold, kinds, type ModelClaim, type ModelSession } from './model-claims.ts';
import { answerToLease, extendHold } from './model-leases.ts';
import { ModelOperators } from './model-operators.ts';
import { ModelRegisters } from './model-registers.ts';
import { isSame, mayWait } from './model-requests.ts';
import { ModelResults } from './model-results.ts';
import { ModelRuns } from './model-runs.ts';
import { ModelSeal, raise } from './model-seal.ts';
import { ModelTime } from './model-time.ts';

/**
 * A simple model of the lock table, which uses lists. It is written from the documented rules, not from the
 * implementation.
 */
export class Model extends ModelOperators {
  readonly runs: ModelRuns;
  readonly registers: ModelRegisters;
  readonly results: ModelResults;
  readonly logged = new ModelTime();
  readonly seal = new ModelSeal();
  readonly #limits: TableLimits;
  #opened = 0;
  /** The longest TTL that the founders allow. */
  #ttlMax: number | undefined;

  constructor(limits: TableLimits) {
    super(limits);
    this.#limits = limits;
    this.runs = new ModelRuns(limits.nodesMax);
    this.registers = new ModelRegisters(limits);
    this.results = new ModelResults(limits, this);
  }

  apply(stamp: number, command: Command): readonly TableEvent[] {
    this.events = [];
    this.time = this.level >= 2 ? stamp : Math.max(this.time, stamp);
    if (command.kind === 'started') this.#started(command);
    else if (command.kind === 'open') this.#open(command);
    else if (command.kind === 'close') this.end([command.session], 'closed');
    else if (command.kind === 'abandon-session') this.end([command.session], 'abandoned');
    else if (command.kind === 'expire') {
      const session = this.session(command.session);
      if (session === undefined || session.version === command.version) this.end([command.session], 'expired');
    } else if (command.kind === 'overdue') this.overdue(command);
    else if (command.kind === 'delay-over') this.delayOver(command);
    else if (command.kind === 'hosted') Object.assign(this.session(command.session) ?? {}, { host: command.host });
    else if ('sessions' in command) this.markSessions(command);
    else if (command.kind === 'raise-level') this.level = Math.max(this.level, command.level);
    else if (command.kind === 'raise-tokens') this.tokens = Math.max(this.tokens, command.above);
    else if (command.kind === 'seal') this.seal.seal(command.above, this.#opened > 0, this);
    else if (command.kind === 'unseal') this.seal.unseal();
    else if (command.kind === 'restore') this.seal.restore(command, this);
    else if (command.kind === 'founders') this.#found(command);
    else if (command.kind === 'result-over') this.results.expire(command);
    else if (command.kind === 'time-passed') this.logged.log(command, this.#limited());
    else if ('sequence' in command) this.#request(command);
    // No command leaves a waiter that could be granted, such as an absent one whose owner has asked for more.
    this.grantNext([...this.known].filter((name) => this.canGrant(name)));
    this.results.removeUnused();
    this.#beginOrphans();
    this.logged.keepOnly(this.#limited());
    return this.events;
  }

  /** The time limits that run, each with its hold, delay or result. */
  get timeLimits() {
    const limit = (
      of: object,
      endedBy: string,
      { name, token = 0, ms = 0 }: Partial<Record<'token' | 'ms', number | undefined>> & { name: string },
      extensions: ModelClaim['extensions'] = [],
    ) => ({
      of,
      endedBy,
      name,
      token,
      ms,
      remainingMs: this.logged.remainingMs(of, ms),
      extensions: extensions.length,
      extensionMs: Math.max(0, ...extensions.map((each) => this.logged.remainingMs(each, each.ms) ?? each.ms)),
    });
    return [
      ...this.claims
        .filter((hold) => hold.hasBegun)
        .map((hold) => limit(hold, 'overdue', { ...hold, ms: hold.options?.holdMsMax }, hold.extensions)),
      ...[...this.delays.byName].map(([name, delay]) => limit(delay, 'delay-over', { ...delay, name })),
      ...this.results.all
        .filter((kept) => kept.keepMs > 0)
        .map((kept) => limit(kept, 'result-over', { ...kept, ms: kept.keepMs })),
    ];
  }

  #limited(): readonly object[] {
    return [...this.timeLimits.map(({ of }) => of), ...this.claims.flatMap(({ extensions = [] }) => extensions)];
  }

  #beginOrphans(): void {
    if (this.level < 6) return;
    for (const claim of this.claims) claim.hasBegun ||= claim.session === 0 && claim.options?.holdMsMax !== undefined;
  }

  #found({ ttlMax, above }: RecordFounders): void {
    if (this.#ttlMax !== undefined) return;
    this.#ttlMax = ttlMax;
    raise(this, above, above);
  }

  #started(command: Started): void {
    const { kind: _, ...run } = command;
    const isCurrent = this.runs.start(command);
    this.events.push({ kind: 'started', ...run, isCurrent });
    if (!isCurrent) return;
    const old = this.sessions.filter(({ open: { home } }) => home?.node === command.node && !this.runs.isHome(home));
    if (old.length > 0)
      this.end(
        old.map(({ id }) => id),
        'superseded',
      );
  }

  #open(command: OpenSession): void {
    if (this.seal.isSealed) return;
    const { nonce, ttlMs } = command;
    const known = this.sessions.find(({ open }) => open.nonce === nonce);
    if (known !== undefined && JSON.stringify(known.open) === JSON.stringify(command)) {
      known.version += 1;
      this.events.push({ kind: 'session-opened', session: known.id, nonce, ttlMs });
      return;
    }
    const reason =
      known !== undefined
        ? 'mismatch'
        : !this.runs.isHome(command.home)
          ? 'superseded'
          : ttlMs > (this.#ttlMax ?? ttlMs)
            ? 'ttl'
            : this.sessions.length >= (this.level >= 5 ? this.#limits.sessionsMax : this.#limits.earlySessionsMax)
              ? 'limit-exceeded'
              : undefined;
    if (reason !== undefined) {
      this.events.push({ kind: 'session-refused', nonce, reason });
      return;
    }
    this.#opened += 1;
    this.sessions.push({ id: this.#opened, open: command, version: 1, mark: 0, presence: 'present' });
    this.events.push({ kind: 'session-opened', session: this.#opened, nonce, ttlMs });
  }

  #request(command: SessionRequest): void {
    const { session: id, sequence } = command;
    const say = (answer: Answer) => this.events.push({ kind: 'answered', session: id, sequence, answer });
    const session = this.session(id);
    if (session === undefined) {
      say({ kind: 'session-expired' });
      return;
    }
    session.version += 1;
    this.#raiseMark(session, command.mark);
    if (command.kind === 'confirm') return void say(this.#confirm(session, command));
    const mine = this.answers.filter((old) => old.session === id);
    const first = mine.find((old) => old.sequence === sequence);
    const { kind } = command.kind === 'guarded' ? command.request : command;
    const takes = [
      'acquire',
      'acquire-all',
      'upgrade',
      'limit',
      'proclaim',
      'write',
      'steal',
      'take-over',
      'take-lease',
    ].includes(kind);
    const room = this.#limits.answersPerSessionMax * (takes ? 1 : 2);
    if (first !== undefined) say(isSame(first.command, command) ? first.answer : { kind: 'mismatch' });
    else if (sequence <= session.mark) say({ kind: 'stale' });
    else if (mine.length >= room) {
      say({ kind: 'limit-exceeded', limit: 'answers per session', max: this.#limits.answersPerSessionMax });
    } else {
      const answer = this.#execute(session, command);
      this.answers.push({ session: id, sequence, command, answer });
      say(answer);
    }
  }

  #raiseMark(session: ModelSession, mark: number, waiting: readonly number[] = []): void {
    this.answers = this.answers.filter(
      ({ session: id, sequence, answer }) =>
        id !== session.id ||
        sequence > mark ||
        sequence <= session.mark ||
        answer.kind === 'queued' ||
        waiting.includes(sequence),
    );
    session.mark = Math.max(session.mark, mark);
  }

  #confirm(session: ModelSession, { upTo, waiting, received }: Confirm): Answer {
    if (this.level < 7) return { kind: 'mismatch' };
    this.#raiseMark(session, upTo, waiting);
    this.answers = this.answers.filter(
      ({ session: id, sequence, answer }) =>
        id !== session.id || sequence > session.mark || answer.kind === 'queued' || !received.includes(sequence),
    );
    return { kind: 'confirmed' };
  }

  #execute(session: ModelSession, command: Exclude<SessionRequest, Confirm>): Answer {
    switch (command.kind) {
      case 'acquire':
        return this.#acquire({
          ...command,
          kind: 'acquire-all',
          parts: [{ name: command.name, mode: command.mode, permits: 1, limit: 0 }],
          owner: undefined,
          reenters: false,
        });
      case 'acquire-all':
        return this.#acquire(command);
      case 'upgrade':
        return this.#upgrade(session, command);
      case 'downgrade':
        return this.#downgrade(session, command);
      case 'limit':
        return this.#changeLimit(command);
      case 'begun':
        return this.begin(session, command);
      case 'extend':
        return extendHold(this, command);
      case 'take-lease':
      case 'extend-lease':
      case 'release-lease':
        return answerToLease(this, this.#limits, command);
      case 'cancel':
        return this.#cancel(session, command);
      case 'release':
      case 'abandon':
        return this.#release(session, command);
      case 'proclaim':
        return this.proclaim(session, command);
      case 'take-over':
        return this.takeOver(session, command);
      case 'guarded':
        return this.#guarded(session, command);
      case 'publish':
        return this.results.publish(command);
      default:
        return this.operate(command);
    }
  }

  #guarded(session: ModelSession, { guard, request }: Guarded): Answer {
    if (this.holdersOf(guard.name).every(({ token }) => token !== guard.token)) return { kind: 'fenced', highest: 0 };
    return request.kind === 'write' ? this.registers.write(request, guard.token) : this.#execute(session, request);
  }

  #release(session: ModelSession, { kind, name, token }: Release | Abandon): Answer {
    const held = this.held(session, name, token);
    if (held === undefined) {
      this.losses = this.losses.filter((loss) => loss.session !== session.id || loss.token !== token);
      return { kind: 'not-held' };
    }
    if (kind === 'abandon') this.leave(held, { kind: 'lost', name, session: session.id, token, reason: 'overdue' });
    else if (held.entries > 1) held.entries -= 1;
    else this.leave(held, { kind: 'released', name, session: session.id, token });
    return { kind: 'released' };
  }

  #acquire(command: AcquireAll): Answer {
    const { session, waits, parts, owner, reenters } = command;
    const limits = this.#limits;
    for (const { name, mode, limit } of parts) {
      const is = this.kindAt(name);
      if (is !== undefined && is !== kinds[mode]) return { kind: 'kind-mismatch', name, is };
      const now = this.limitOf(name);
      if (now !== undefined && now !== limit) return { kind: 'semaphore-limit', name, limit: now };
    }
    const own = this.claims.find(
      (claim) => isHold(claim) && claim.session === session && claim.name === parts[0]?.name,
    );
    if (reenters && own?.token !== undefined && own.owner === owner) {
      own.entries += 1;
      return { kind: 'granted', token: own.token, grantedAt: own.since };
    }
    const claims = this.claimsOf(command);
    const isTaken = this.mustWait(claims, waits);
    if (isTaken && !waits) return { kind: 'busy' };
    const full = isTaken ? this.fullFor(command) : undefined;
    if (full !== undefined) return full;
    const mine = this.claims.filter((claim) => claim.session === session);
    if (mine.filter(isHold).length + parts.length > limits.holdsPerSessionMax) {
      return { kind: 'limit-exceeded', limit: 'holds per session', max: limits.holdsPerSessionMax };
    }
    if (isTaken && this.requestsWaiting(session) >= limits.waitersPerSessionMax) {
      return { kind: 'limit-exceeded', limit: 'waiters per session', max: limits.waitersPerSessionMax };
    }
    const { known } = this;
    const fresh = parts.filter(({ name }) => !known.has(name)).length;
    if (fresh > 0 && known.size + fresh > limits.locksMax) {
      return { kind: 'limit-exceeded', limit: 'locks', max: limits.locksMax };
    }
    const sticky = this.claims.filter(({ options }) => options?.sticky).length;
    if (command.options?.sticky && sticky + parts.length > limits.stickyMax) {
      return { kind: 'limit-exceeded', limit: 'sticky holds', max: limits.stickyMax };
    }
    this.claims.push(...claims);
    return isTaken ? this.#unlessDeadlocked(claims) : this.grant(claims);
  }

  #upgrade(session: ModelSession, { name, token, sequence, waits }: Upgrade): Answer {
    const hold = this.held(session, name, token);
    if (hold === undefined) return { kind: 'not-held' };
    const isUnderWay = this.claims.some(({ upgrades }) => upgrades === token);
    if (hold.mode !== 'U' || isUnderWay) return { kind: 'wrong-mode', mode: hold.mode };
    const waiter = {
      ...hold,
      sequence,
      mode: 'W' as const,
      token: undefined,
      upgrades: token,
      hasBegun: false,
      extensions: [],
    };
    if (this.isOpen(waiter)) return this.convert(hold, sequence);
    if (!waits) return { kind: 'busy' };
    const max = this.#limits.waitersPerSessionMax;
    if (this.requestsWaiting(session.id) >= max) return { kind: 'limit-exceeded', limit: 'waiters per session', max };
    this.claims.push(waiter);
    return this.#unlessDeadlocked([waiter]);
  }

  #unlessDeadlocked(request: readonly ModelClaim[]): Answer {
    const cycle = this.cycleThrough(request);
    if (cycle === undefined) return { kind: 'queued' };
    this.claims = this.claims.filter((claim) => !request.includes(claim));
    return { kind: 'deadlock', cycle };
  }

  #downgrade(session: ModelSession, { name, token, to }: Downgrade): Answer {
    const hold = this.held(session, name, token);
    if (hold === undefined) return { kind: 'not-held' };
    const strength = ['R', 'U', 'W'];
    const isUnderWay = this.claims.some(({ upgrades }) => upgrades === token);
    if (strength.indexOf(to) >= strength.indexOf(hold.mode) || isUnderWay) {
      return { kind: 'wrong-mode', mode: hold.mode };
    }
    hold.mode = to;
    this.events.push({ kind: 'converted', name, session: session.id, had: token, token, mode: to });
    this.grantNext([name]);
    return { kind: 'downgraded' };
  }

  #changeLimit({ name, limit }: ChangeLimit): Answer {
    const is = this.kindAt(name);
    if (is !== undefined && is !== 'semaphore') return { kind: 'kind-mismatch', name, is };
    const { known } = this;
    const max = this.#limits.locksMax;
    if (!known.has(name) && known.size >= max) return { kind: 'limit-exceeded', limit: 'locks', max };
    this.kept.set(name, limit);
    const names = [name];
    for (const waiter of this.queueOf(name).filter(({ permits }) => permits > limit)) {
      names.push(...this.groupOf(waiter).map((claim) => claim.name));
      this.endWait(waiter, { kind: 'semaphore-limit', name, limit });
    }
    this.grantNext([...new Set(names)]);
    return { kind: 'limit-changed' };
  }

  #cancel(session: ModelSession, { target }: Cancel): Answer {
    const known = this.answers.find((old) => old.session === session.id && old.sequence === target);
    const tellTarget = () =>
      this.events.push({ kind: 'answered', session: session.id, sequence: target, answer: { kind: 'cancelled' } });
    if (known === undefined && target <= session.mark) return { kind: 'stale' };
    if (known === undefined) {
      const answer = { kind: 'cancelled' } as const;
      this.answers.push({ session: session.id, sequence: target, command: undefined, answer });
      tellTarget();
      return { kind: 'cancelled' };
    }
    if (known.command !== undefined && !mayWait(known.command)) return { kind: 'mismatch' };
    if (known.answer.kind === 'granted') return { kind: 'already-granted', token: known.answer.token };
    const waiter = this.claims.find(
      (claim) => !isHold(claim) && claim.session === session.id && claim.sequence === target,
    );
    if (waiter === undefined) return { kind: 'cancelled' };
    const names = this.groupOf(waiter).map(({ name }) => name);
    this.endWait(waiter, { kind: 'cancelled' });
    this.grantNext(names);
    return { kind: 'cancelled' };
  }
}
