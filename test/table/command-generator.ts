import type {
  AcquireAll,
  Command,
  LeaseRequest,
  MarkSessions,
  OpenSession,
  OperatorRequest,
  Part,
  PlainRequest,
  SessionRequest,
  WriteRegister,
} from '../../src/commands/index.ts';
import { homeOf, nameOf, optionsAt, partAt, pick, registerNames, runOf, secretOf } from './choices.ts';
import type { Model } from './model/model.ts';
import { endSession, forceRelease, requestRevoke, steal, takeOver } from './operator-commands.ts';
import type { Plan } from './random-steps.ts';
import {
  abandon,
  acquire,
  acquireFor,
  begun,
  cancel,
  changeLimit,
  delayOver,
  downgrade,
  exclusive,
  guarded,
  nonceOf,
  overdue,
  permits,
  proclaim,
  release,
  upgrade,
  writing,
} from './table-harness.ts';

const orders = ['force-release', 'steal', 'request-revoke', 'end-session'] as const;

const memberSettingsAt = ([who, when, what]: Plan['picks']) => ({
  hasAutoVoters: who % 2 === 0,
  replacesDead: when % 2 === 0,
  deadAfterMs: 60_000 + what,
  observers: ['a', 'b'].slice(what % 3),
});

/** Makes commands from plans. Most are valid, and some are what a faulty or malicious client could send. */
export class CommandGenerator {
  readonly #model: Model;
  readonly #history: Command[] = [];
  readonly #highest = new Map<number, number>();

  constructor(model: Model) {
    this.#model = model;
  }

  write(plan: Plan): Command {
    const command = this.#write(plan);
    this.#history.push(command);
    return command;
  }

  #write({ kind, picks }: Plan): Command {
    const [who, when, what] = picks;
    switch (kind) {
      case 'again':
        return this.#history[who % Math.max(1, this.#history.length)] ?? { kind: 'close', session: 1 };
      case 'started':
        return { kind, ...runOf(who, what), boot: String(1 + (when % 2)) };
      case 'open':
        return this.#open(picks);
      case 'close':
      case 'abandon-session':
        return { kind, session: this.#session(who) };
      case 'expire': {
        const session = this.#session(who);
        const version = this.#model.sessions.find(({ id }) => id === session)?.version ?? 1;
        return { kind, session, version: Math.max(0, version - (when % 3)) };
      }
      case 'disconnected':
      case 'absent':
      case 'returned':
        return this.#marks(kind, picks);
      case 'hosted':
        return { kind, session: this.#session(who), host: when % 3 === 0 ? undefined : runOf(when, what) };
      case 'overdue':
        return this.#overdue(picks);
      case 'delay-over': {
        const delays = [...this.#model.delays.byName].map(([name, { token }]) => ({ name, token }));
        const meant = when % 5 === 0 ? undefined : pick(delays, who);
        return delayOver(meant?.name ?? nameOf(who), (meant?.token ?? 1 + (what % 9)) + (when % 5 === 1 ? 1 : 0));
      }
      case 'raise-level':
        return { kind, level: Math.min(7, 1 + (what % 9)) };
      case 'member-settings':
        return { kind, ...memberSettingsAt(picks) };
      case 'founders':
        return { kind, nodeIds: ['a', 'b'], ttlMax: 2_000 + when, above: 1 + (what % 40) };
      case 'raise-tokens':
      case 'seal':
        return { kind, above: 1 + (what % 40) };
      case 'unseal':
        return { kind };
      case 'restore': {
        const facts = [{ kind: 'counters', tokens: what, versions: who, succeeds: [] }] as const;
        return { kind, restore: nonceOf(who), part: 0, parts: 1, facts };
      }
      case 'time-passed':
        return { kind, fromMs: when % 5 === 0 ? who : this.#model.logged.loggedMs, ms: 1 + what };
      case 'result-over':
        return this.#resultOver(picks);
      default:
        return this.#request(kind, picks);
    }
  }

  #open([who, when, what, how]: Plan['picks']): Command {
    const [start] = this.#model.runs.starts;
    const homes: readonly OpenSession['home'][] = [undefined, undefined, start && homeOf(start), runOf(who, what)];
    const ttlMs = [2_000, 1_000, 6_000, 1_000, 1_000, 1_000, 1_000][when % 7] ?? 1_000;
    return { kind: 'open', nonce: nonceOf(1 + (who % 12)), ttlMs, home: homes[how % homes.length], label: 'somebody' };
  }

  #request(
    kind: SessionRequest['kind'] | 'write' | 'acquire-one',
    [who, when, what, how]: Plan['picks'],
  ): SessionRequest {
    const session = this.#session(who);
    const highest = this.#highest.get(session) ?? 0;
    const sequence = when % 8 === 0 ? 1 + (what % (highest + 1)) : highest + 1 + (when % 3 === 0 ? 1 : 0);
    this.#highest.set(session, Math.max(highest, sequence));
    const now = this.#model.sessions.find(({ id }) => id === session)?.mark ?? 0;
    const marks = [now, now, now + 1, what % sequence, sequence - 1];
    const turn = [session, sequence, Math.min(marks[how % marks.length] ?? 0, sequence - 1)] as const;
    const waits = how % 4 !== 0;
    const hold = this.#hold(session, when, what);
    switch (kind) {
      case 'acquire':
        return acquire(turn, nameOf(what), waits);
      case 'acquire-all':
        return this.#acquire(turn, [what, how], waits);
      case 'acquire-one':
        return this.#acquireOne(turn, [what, how], waits);
      case 'upgrade':
        return upgrade(turn, this.#hold(session, when, what, 'U'), waits);
      case 'downgrade':
        return downgrade(turn, this.#hold(session, when, what, 'W'), how % 2 === 0 ? 'U' : 'R');
      case 'limit':
        return changeLimit(turn, partAt(4 + (what % 5), 0).name, 1 + (how % 4));
      case 'cancel':
        if (sequence === 1) return acquire(turn, nameOf(what), waits);
        return cancel(turn, this.#target(session, sequence, what));
      case 'confirm':
        return this.#confirm(turn, [what, how]);
      case 'begun':
        return begun(turn, this.#bounded(session, what) ?? hold);
      case 'extend':
        return { ...begun(turn, this.#bounded(session, what) ?? hold), kind, ms: 1_000 + 3 * how };
      case 'take-lease':
      case 'extend-lease':
      case 'release-lease':
        return this.#lease(kind, turn, [what, how]);
      case 'release':
        return release(turn, hold.name, hold.token);
      case 'abandon':
        return abandon(turn, hold);
      case 'proclaim':
        return proclaim(turn, hold, `said ${how % 3}`);
      case 'publish':
        return this.#publication(turn, [when, what, how]);
      case 'guarded':
        return guarded(this.#guard(when, how), this.#behind(turn, [what, how], hold));
      case 'write':
        return guarded(this.#guard(when, how), this.#writing(turn, what, how));
      case 'take-over':
        return takeOver(turn, this.#ticket(what, how));
      default:
        return this.#order(kind, turn, [what, how]);
    }
  }

  /** Names some of the stored requests as waiting, and some as received, whether or not that is true. */
  #confirm(
    [session, sequence, mark]: readonly [number, number, number],
    [what, how]: readonly [number, number],
  ): SessionRequest {
    const stored = this.#model.answers.filter((old) => old.session === session).map((old) => old.sequence);
    const some = (bits: number) => stored.filter((_, at) => (bits >> (at % 6)) % 2 === 1);
    const upTo = how % 3 === 0 ? what % sequence : sequence - 1;
    return { kind: 'confirm', session, sequence, mark, upTo, waiting: some(what), received: some(how) };
  }

  /** In most cases for a running limit. Some were decided before its latest extension. */
  #overdue([who, when, what, how]: Plan['picks']): Command {
    const running = this.#model.claims.filter(({ hasBegun }) => hasBegun);
    const meant = when % 5 === 0 ? undefined : pick(running, who);
    const command = overdue(meant?.name ?? nameOf(who), meant?.token ?? 1 + (what % 9));
    const extensions = (meant?.extensions?.length ?? 0) - (how % 2);
    return extensions > 0 ? { ...command, extensions } : command;
  }

  /** In most cases about an existing lease. Some ids are the owner or the secret of another hold. */
  #lease(
    kind: LeaseRequest['kind'],
    [session, sequence, mark]: readonly [number, number, number],
    [what, how]: readonly [number, number],
  ): LeaseRequest {
    const holds = this.#model.claims.filter(({ leaseId }) => leaseId !== undefined || how % 7 === 0);
    const meant = kind === 'take-lease' ? undefined : pick(holds, what);
    const id = (how % 6 === 0 ? undefined : meant?.leaseId) ?? (what % 2 === 0 ? 'ann' : secretOf(how));
    const lease = { session, sequence, mark, name: meant?.name ?? nameOf(what), id };
    if (kind === 'release-lease')
      return {
        kind,
        ...lease,
        token: (meant?.token ?? 1) + (how % 4 === 0 ? 1 : 0),
        extensions: what % 3 === 0 ? 0 : (meant?.extensions?.length ?? 0),
      };
    return { kind, ...lease, ttlMs: kind === 'extend-lease' && what % 5 === 0 ? 0 : 100 + 3 * how };
  }

  /** In most cases under an exclusive hold, of any session. Some have a guard. */
  #publication(
    [session, sequence, mark]: readonly [number, number, number],
    [when, what, how]: readonly [number, number, number],
  ): SessionRequest {
    const holds = this.#model.claims.filter(({ mode, token }) => mode === 'X' && token !== undefined);
    const { name, token = 0 } = (when % 5 === 0 ? undefined : pick(holds, what)) ?? this.#guard(what, how);
    const value = ['', '1', '"\u{1f512}"', '"a longer value"', '"a value that is longer than a tight quota"'][how % 5];
    const keepMs = [0, 500, 1_000][what % 3] ?? 0;
    const request = { kind: 'publish', session, sequence, mark, name, token, value: value ?? '', keepMs } as const;
    return when % 7 === 0 ? guarded(this.#guard(how, what), request) : request;
  }

  /** In most cases the end of an existing result, and sometimes that of an earlier one with its name. */
  #resultOver([who, when, what]: Plan['picks']): Command {
    const meant = when % 5 === 0 ? undefined : pick(this.#model.results.all, who);
    const token = (meant?.token ?? 1 + (what % 9)) - (when % 5 === 1 ? 1 : 0);
    return { kind: 'result-over', name: meant?.name ?? nameOf(who), token: Math.max(1, token) };
  }

  /** In most cases the ticket of an existing hold. */
  #ticket(what: number, how: number): Parameters<typeof takeOver>[1] {
    const holds = this.#model.claims.filter(({ token, options }) => token !== undefined && options?.secret);
    const { name, token, options } = pick(holds, what) ?? {};
    const secret = how % 9 === 0 ? undefined : options?.secret;
    return {
      name: name ?? nameOf(what),
      secret: secret ?? secretOf(how + 1),
      token: how % 4 === 0 ? token : undefined,
    };
  }

  /** A request of an operator. */
  #order(
    kind: OperatorRequest['kind'],
    turn: readonly [number, number, number],
    [what, how]: readonly [number, number],
  ): OperatorRequest {
    const hasOrphans = this.#model.claims.some(({ session }) => session === 0);
    const meant = this.#hold(0, hasOrphans && how % 3 === 0 ? 1 : 0, what);
    switch (kind) {
      case 'force-release':
        return forceRelease(turn, meant.name, how % 2 === 0 ? undefined : meant.token);
      case 'request-revoke':
        return requestRevoke(turn, meant.name, how % 2 === 0 ? undefined : meant.token);
      case 'steal':
        return steal(turn, meant.name, ['a', 'c'].includes(meant.name) ? 'X' : 'W');
      case 'end-session':
        return endSession(turn, this.#session(how));
      default:
        return kind satisfies never;
    }
  }

  /** In most cases an existing hold. */
  #guard(when: number, how: number): { readonly name: string; readonly token: number } {
    const holds = this.#model.claims.flatMap(({ name, token }) => (token === undefined ? [] : [{ name, token }]));
    const guard = (when + how) % 7 === 0 ? undefined : pick(holds, when);
    return guard ?? { name: nameOf(how), token: 1 + (when % 9) };
  }

  /** The request that a guard protects. */
  #behind(
    turn: readonly [number, number, number],
    [what, how]: readonly [number, number],
    hold: { readonly name: string; readonly token: number },
  ): PlainRequest {
    switch (how % 6) {
      case 0:
        return acquire(turn, nameOf(what), what % 3 !== 0);
      case 1:
        return what % 4 === 0 ? abandon(turn, hold) : release(turn, hold.name, hold.token);
      case 2:
        return changeLimit(turn, partAt(4 + (what % 5), 0).name, 1 + (how % 4));
      case 3:
        return turn[1] === 1 ? acquire(turn, nameOf(what)) : cancel(turn, this.#target(turn[0], turn[1], what));
      case 4:
        return this.#order(orders[what % orders.length] ?? 'steal', turn, [what, how]);
      default:
        return this.#acquire(turn, [what, how], what % 3 !== 0);
    }
  }

  #writing(turn: readonly [number, number, number], what: number, how: number): WriteRegister {
    const name = registerNames[what % registerNames.length] ?? 'k';
    const value = how % 6 === 0 ? null : ['', 'v', 'v\n\u{1f512}', 'a longer value'][how % 4];
    const version = this.#model.registers.at(name)?.version ?? 0;
    return writing(turn, name, value ?? null, [undefined, undefined, version, version, what % 4][what % 5]);
  }

  /** In most cases for waiting sessions that the command changes. */
  #marks(kind: MarkSessions['kind'], [who, when, what, how]: Plan['picks']): Command {
    const from = { disconnected: 'present', absent: 'disconnected', returned: 'absent' }[kind];
    const apt = this.#model.sessions.filter(
      ({ id, presence }) => presence === from && this.#model.requestsWaiting(id) > 0,
    );
    const sessionAt = (at: number) => (when % 5 === 0 ? undefined : pick(apt, at)?.id) ?? this.#session(at);
    return { kind, sessions: (how % 3 === 0 ? [who, what] : [who]).map(sessionAt) };
  }

  /** One exclusive lock or one permit. There are so many owners that some have nothing else. */
  #acquireOne(
    turn: readonly [number, number, number],
    [what, how]: readonly [number, number],
    waits: boolean,
  ): AcquireAll {
    const owner = ['ann', 'bob', 'cy', 'di', 'ed', 'flo'][how % 9];
    const part = what % 2 === 0 ? exclusive('a') : permits('t', 1, this.#model.limitOf('t') || 2);
    const request = acquireFor(owner, turn, part, waits);
    const options = what % 3 === 0 ? optionsAt(how, what) : undefined;
    return options === undefined ? request : { ...request, options };
  }

  /** For one of three owners, or without an owner. */
  #acquire(
    turn: readonly [number, number, number],
    [what, how]: readonly [number, number],
    waits: boolean,
  ): AcquireAll {
    const owner = [undefined, 'ann', 'bob', 'cy', undefined][(what + how) % 5];
    const parts = this.#parts(what, how);
    const reenters = owner !== undefined && parts.length === 1 && parts[0]?.mode === 'X' && what % 2 === 0;
    const request = acquireFor(owner, turn, parts, waits, reenters);
    const options = optionsAt(what, how);
    return options === undefined ? request : { ...request, options };
  }

  /** In most cases one lock, with the current limit if it is a semaphore. */
  #parts(what: number, how: number): readonly Part[] {
    const parts = [partAt(what, how)];
    for (let more = how % 7; more > 4; more -= 1) parts.push(partAt(what + more, what));
    return parts
      .filter(({ name }, at) => parts.findIndex((part) => part.name === name) === at)
      .map((part) => {
        const limit = this.#model.limitOf(part.name) ?? part.limit;
        if (part.mode !== 'S' || limit === 0 || how % 9 === 0) return part;
        return { ...part, limit, permits: Math.min(part.permits, limit) };
      });
  }

  /** In most cases a hold of the session, in the given mode if there is one. */
  #hold(session: number, when: number, what: number, mode?: string): { readonly name: string; readonly token: number } {
    const holds = this.#model.claims.filter((claim) => claim.token !== undefined);
    const mine = holds.filter((claim) => claim.session === session);
    const apt = mine.filter((claim) => claim.mode === mode);
    const meant = when % 6 === 0 ? pick(holds, what) : (pick(apt, what) ?? pick(mine, what));
    return { name: meant?.name ?? nameOf(what), token: meant?.token ?? 1 + (what % 9) };
  }

  #bounded(session: number, what: number): { readonly name: string; readonly token: number } | undefined {
    const holds = this.#model.claims.filter((claim) => claim.session === session && claim.options?.holdMsMax);
    const { name, token } = pick(holds, what) ?? {};
    return name === undefined || token === undefined ? undefined : { name, token };
  }

  #session(who: number): number {
    return (who % 9 === 0 ? undefined : pick(this.#model.sessions, who)?.id) ?? 1 + (who % 5);
  }

  #target(session: number, sequence: number, what: number): number {
    const waiting = this.#model.claims.filter((claim) => claim.session === session && claim.sequence < sequence);
    const meant = what % 3 === 0 ? undefined : pick(waiting, what);
    return meant?.sequence ?? 1 + (what % (sequence - 1));
  }
}
