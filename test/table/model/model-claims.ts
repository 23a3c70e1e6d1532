import {
  type AcquireAll,
  type Answer,
  type CycleStep,
  cycleStepsMax,
  type HoldOptions,
  type HoldStarted,
  type LockDelayExpired,
  type LockKind,
  type MarkSessions,
  type MaxHoldExpired,
  type Mode,
  type OpenSession,
  type Part,
  type Presence,
  type Proclaim,
  type SessionRequest,
  type TableEvent,
} from '../../../src/commands/index.ts';
import { ModelDelays } from './model-delays.ts';

/** A request for one lock. It is a hold if it has a token, and a waiter otherwise. */
export interface ModelClaim extends Part {
  /** 0 if the hold has no session. */
  session: number;
  sequence: number;
  mode: Mode;
  token: number | undefined;
  /** The token of the hold that this request upgrades. */
  readonly upgrades: number | undefined;
  readonly owner: string | undefined;
  entries: number;
  options: HoldOptions | undefined;
  hasBegun: boolean;
  /** Every extension so far. Each is a time of its own, and the hold lasts until all have passed. */
  extensions?: readonly { readonly ms: number }[];
  readonly leaseId?: string;
  /** The time of the grant. */
  since: number;
}

export interface ModelSession {
  readonly id: number;
  readonly open: OpenSession;
  version: number;
  mark: number;
  presence: Presence;
  host?: OpenSession['home'];
}

export interface ModelAnswer {
  readonly session: number;
  readonly sequence: number;
  readonly command: SessionRequest | undefined;
  answer: Answer;
}

/** The holds and queues of the model, as a simple list. */
export class ModelClaims {
  sessions: ModelSession[] = [];
  answers: ModelAnswer[] = [];
  tokens = 0;
  time = 0;
  /** The events of the current command. */
  events: TableEvent[] = [];
  /** In the order of the requests. */
  claims: ModelClaim[] = [];
  level = 1;
  /** Limits that were changed. */
  kept = new Map<string, number>();
  readonly delays = new ModelDelays();

  holdersOf(name: string): readonly ModelClaim[] {
    return this.claims.filter((claim) => claim.name === name && isHold(claim)).sort(byToken);
  }

  /** Upgrades come first, and the others in the order of their requests. */
  queueOf(name: string): readonly ModelClaim[] {
    const waiters = this.claims.filter((claim) => claim.name === name && !isHold(claim));
    return [...waiters.filter(isUpgrade), ...waiters.filter((claim) => !isUpgrade(claim))];
  }

  /** The limit of a semaphore that is in use or was changed, or 0 for other locks in use. */
  limitOf(name: string): number | undefined {
    const limit = this.claims.find((claim) => claim.name === name)?.limit;
    return this.kept.get(name) ?? limit ?? this.delays.byName.get(name)?.limit;
  }

  kindAt(name: string): LockKind | undefined {
    if (this.kept.has(name)) return 'semaphore';
    const claim = this.claims.find((one) => one.name === name);
    return claim === undefined ? this.delays.byName.get(name)?.kind : kinds[claim.mode];
  }

  held({ id }: { readonly id: number }, name: string, token: number): ModelClaim | undefined {
    return this.claims.find((claim) => claim.session === id && claim.name === name && claim.token === token);
  }

  /** All waiters of the same request. */
  groupOf({ session, sequence }: ModelClaim): readonly ModelClaim[] {
    return this.claims.filter((claim) => claim.session === session && claim.sequence === sequence && !isHold(claim));
  }

  requestsWaiting(session: number): number {
    const waiting = this.claims.filter((claim) => claim.session === session && !isHold(claim));
    return new Set(waiting.map(({ sequence }) => sequence)).size;
  }

  /** The requests that a waiter waits for: incompatible holds, and the waiter before it. */
  blockersOf(claim: ModelClaim): readonly ModelClaim[] {
    const queue = this.queueOf(claim.name);
    const ahead = queue[queue.indexOf(claim) - 1];
    const others = this.holdersOf(claim.name).filter(({ token }) => token !== claim.upgrades);
    const holders =
      claim.mode === 'S'
        ? this.fits(claim)
          ? []
          : others
        : others.filter(({ mode }) => !areCompatible(claim.mode, mode));
    return ahead === undefined ? holders : [...holders, ahead];
  }

  /** The requests that all waiters of the same owner wait for. */
  waitsOfParty(claim: ModelClaim): readonly ModelClaim[] {
    const waiters = this.claims.filter((one) => !isHold(one));
    if (claim.owner !== undefined) return waiters.filter(({ owner }) => owner === claim.owner);
    if (isHold(claim)) return waiters.filter(({ upgrades }) => upgrades === claim.token);
    return this.groupOf(claim);
  }

  /** A breadth-first search for a deadlock, which visits each waiter once. */
  cycleThrough(request: readonly ModelClaim[]): readonly CycleStep[] | undefined {
    const [first] = request;
    if (first === undefined || (first.owner === undefined && !isUpgrade(first))) return undefined;
    const paths = request.map((claim) => [claim]);
    const seen = new Set(request);
    for (const path of paths) {
      const last = path.at(-1);
      for (const blocker of last === undefined ? [] : this.blockersOf(last)) {
        if (partyOf(blocker) === partyOf(first)) {
          return path.map(({ owner, name }) => ({ owner: owner ?? null, lock: name })).slice(0, cycleStepsMax);
        }
        for (const claim of this.waitsOfParty(blocker).filter((one) => !seen.has(one))) {
          seen.add(claim);
          paths.push([...path, claim]);
        }
      }
    }
    return undefined;
  }

  /** The names of all locks in use. */
  get known(): Set<string> {
    return new Set([...this.claims.map(({ name }) => name), ...this.kept.keys(), ...this.delays.byName.keys()]);
  }

  /** Whether only other waiters prevent the grant. */
  isOpen(claim: ModelClaim): boolean {
    return !this.delays.byName.has(claim.name) && this.fits(claim);
  }

  /** Whether the request is compatible with all holds. */
  fits(claim: ModelClaim): boolean {
    const others = this.holdersOf(claim.name).filter(({ token }) => token !== claim.upgrades);
    if (claim.mode !== 'S') return others.every(({ mode }) => areCompatible(claim.mode, mode));
    const out = others.reduce((sum, { permits }) => sum + permits, 0);
    return out + claim.permits <= (this.kept.get(claim.name) ?? claim.limit);
  }

  /** The parts of a request, in their order. */
  claimsOf({ session, sequence, parts, owner, options }: AcquireAll): readonly ModelClaim[] {
    const terms = {
      session,
      sequence,
      token: undefined,
      upgrades: undefined,
      owner,
      entries: 1,
      options,
      hasBegun: false,
    };
    return parts.map((part) => ({ ...part, ...terms, since: this.time }));
  }

  /** Ends a hold of a session that continues. */
  leave(held: ModelClaim, event: TableEvent): void {
    for (const waiter of this.claims.filter(({ upgrades }) => upgrades === held.token)) {
      this.endWait(waiter, { kind: 'cancelled' });
    }
    this.claims = this.claims.filter((claim) => claim !== held);
    const session = this.session(held.session);
    if (session !== undefined) this.forgetBelowMark(session, held.sequence);
    this.events.push(event);
    if (event.kind === 'lost') this.delay(held);
    this.grantNext([held.name]);
  }

  /** A hold was lost, so its lock delay begins. */
  delay(held: ModelClaim): void {
    const { name, token = 0 } = held;
    const delayMs = this.delays.left(held, kinds[held.mode]);
    if (delayMs !== undefined) this.events.push({ kind: 'delayed', name, token, delayMs });
  }

  delayOver({ name, token }: LockDelayExpired): void {
    if (this.delays.end(name, token)) this.grantNext([name]);
  }

  /** The maximum hold time has passed on the leader. This has no effect if the holder counts it itself. */
  overdue({ name, token, extensions = 0 }: MaxHoldExpired): void {
    const held = this.claims.find((claim) => claim.name === name && claim.token === token && claim.hasBegun);
    if (held === undefined || (held.extensions?.length ?? 0) !== extensions) return;
    if (held.leaseId !== undefined) return this.leave(held, { kind: 'released', name, session: 0, token });
    this.leave(held, { kind: 'lost', name, session: held.session, token, reason: 'overdue' });
  }

  begin(session: ModelSession, { name, token }: HoldStarted): Answer {
    const held = this.held(session, name, token);
    if (held?.options?.holdMsMax === undefined) return { kind: 'not-held' };
    held.hasBegun = true;
    return { kind: 'begun' };
  }

  /** Whether the queue of a lock is longer than the request allows. */
  fullFor({ parts, options }: AcquireAll): Answer | undefined {
    const max = options?.queueLengthMax ?? Number.POSITIVE_INFINITY;
    const full = parts.filter(({ name }) => this.queueOf(name).length >= max)[0];
    return full === undefined ? undefined : { kind: 'queue-full', name: full.name, max };
  }

  isReady(head: ModelClaim): boolean {
    if (this.presenceOf(head) !== 'present') return false;
    return this.groupOf(head).every((part) => this.inTurn(part.name) === part && this.isOpen(part));
  }

  /** The mark of a session counts only for one exclusive lock or permit, of an owner that has nothing else. */
  presenceOf(waiter: ModelClaim): Presence {
    const isSingle = this.groupOf(waiter).length === 1 && 'XS'.includes(waiter.mode) && waiter.permits === 1;
    const hasMore =
      waiter.owner !== undefined && this.claims.some((one) => one !== waiter && one.owner === waiter.owner);
    return (isSingle && !hasMore ? this.session(waiter.session)?.presence : undefined) ?? 'present';
  }

  inTurn(name: string): ModelClaim | undefined {
    return this.queueOf(name).find((waiter) => this.presenceOf(waiter) !== 'absent');
  }

  canGrant(name: string): boolean {
    const head = this.inTurn(name);
    return head !== undefined && this.isReady(head);
  }

  /** Whether a new request cannot be granted at once. The waiters are judged as if it had joined them. */
  mustWait(request: readonly ModelClaim[], waits: boolean): boolean {
    const before = this.claims;
    this.claims = [...before, ...request];
    const mustWait = request.some((claim) => {
      const ahead = this.queueOf(claim.name).slice(0, -1);
      const mayPass = !waits || this.presenceOf(claim) === 'present';
      return !this.isOpen(claim) || ahead.some((waiter) => !mayPass || this.presenceOf(waiter) !== 'absent');
    });
    this.claims = before;
    return mustWait;
  }

  markSessions({ kind, sessions }: MarkSessions): void {
    const names = sessions.flatMap((id) => {
      const session = this.session(id);
      const from = {
        disconnected: ['present'],
        absent: ['present', 'disconnected'],
        returned: ['disconnected', 'absent'],
      }[kind];
      if (session === undefined || !from.includes(session.presence)) return [];
      session.presence = kind === 'returned' ? 'present' : kind;
      const requests = this.claims.filter((claim) => claim.session === id && this.groupOf(claim)[0] === claim);
      return requests.map(({ name }) => name);
    });
    this.grantNext([...new Set(names)]);
  }

  /** Removes a request from all its queues. */
  endWait(waiter: ModelClaim, answer: Answer): void {
    const group = this.groupOf(waiter);
    this.claims = this.claims.filter((claim) => !group.includes(claim));
    this.settle(waiter, answer);
  }

  settle({ session: id, sequence }: ModelClaim, answer: Answer): void {
    const known = this.answers.find((old) => old.session === id && old.sequence === sequence);
    if (known === undefined) throw new Error('the model forgot a waiter');
    known.answer = answer;
    const session = this.session(id);
    if (session !== undefined && answer.kind !== 'granted') this.forgetBelowMark(session, sequence);
    this.events.push({ kind: 'answered', session: id, sequence, answer });
  }

  forgetBelowMark(session: ModelSession, sequence: number): void {
    if (sequence > session.mark || this.level >= 7) return;
    this.answers = this.answers.filter((old) => old.session !== session.id || old.sequence !== sequence);
  }

  grantNext(names: readonly string[]): void {
    const left = [...names];
    for (let name = left.shift(); name !== undefined; name = left.shift()) {
      for (let head = this.inTurn(name); head !== undefined && this.isReady(head); head = this.inTurn(name)) {
        const group = this.groupOf(head);
        const hold = this.claims.find((claim) => isHold(claim) && claim.token === head?.upgrades);
        if (hold === undefined) this.settle(head, this.grant(group));
        else {
          this.claims = this.claims.filter((claim) => claim !== head);
          this.settle(head, this.convert(hold, head.sequence));
        }
        const freed = group.map((claim) => claim.name).filter((one) => one !== name);
        left.push(...freed);
      }
    }
  }

  /** Grants these requests, and then others that become possible, in the same order. */
  grant(claims: readonly ModelClaim[]): Answer {
    const first = this.tokens + 1;
    for (const claim of claims) {
      this.tokens += 1;
      claim.token = this.tokens;
      claim.since = this.time;
      this.events.push({ kind: 'granted', name: claim.name, session: claim.session, token: this.tokens });
    }
    return { kind: 'granted', token: first, grantedAt: this.time };
  }

  convert(hold: ModelClaim, sequence: number): Answer {
    const had = hold.token ?? 0;
    const former = hold.sequence;
    this.tokens += 1;
    hold.token = this.tokens;
    hold.since = this.time;
    hold.mode = 'W';
    hold.sequence = sequence;
    const session = this.session(hold.session);
    if (session !== undefined) this.forgetBelowMark(session, former);
    const { name, token } = hold;
    this.events.push({ kind: 'converted', name, session: hold.session, had, token, mode: 'W' });
    return { kind: 'granted', token, grantedAt: this.time };
  }

  proclaim(session: ModelSession, { name, token, metadata }: Proclaim): Answer {
    const hold = this.held(session, name, token);
    if (hold === undefined) return { kind: 'not-held' };
    hold.options = { ...hold.options, metadata };
    this.events.push({ kind: 'proclaimed', name, session: session.id, token, metadata });
    return { kind: 'proclaimed' };
  }

  session(id: number): ModelSession | undefined {
    return this.sessions.find((session) => session.id === id);
  }
}

export const kinds: Readonly<Record<Mode, LockKind>> = {
  X: 'exclusive',
  R: 'reader-writer',
  U: 'reader-writer',
  W: 'reader-writer',
  S: 'semaphore',
};

const areCompatible = (one: Mode, other: Mode): boolean => ['RR', 'RU', 'UR'].includes(one + other);

/** The owner. Without one, each hold is independent, together with its upgrade. */
const partyOf = ({ owner, token, upgrades, session, sequence, name }: ModelClaim): string =>
  owner ?? `\0${token ?? upgrades ?? `${session} ${sequence} ${name}`}`;

export const isHold = (claim: ModelClaim): claim is ModelClaim & { readonly token: number } =>
  claim.token !== undefined;

const isUpgrade = ({ upgrades }: ModelClaim): boolean => upgrades !== undefined;

export const byToken = (a: ModelClaim, b: ModelClaim): number => (a.token ?? 0) - (b.token ?? 0);
