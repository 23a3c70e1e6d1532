import type { Hold } from '../../../src/session/holds/hold.ts';
import { marginOf } from '../../../src/session/session-liveness.ts';
import type { NodeClock } from '../../../src/testing/index.ts';
import type { ModelClaim } from '../../table/model/model-claims.ts';
import type { InvariantChecker } from '../invariant-checker.ts';
import { ContentionChecker } from './contention-checker.ts';
import { RegisterChecker } from './register-checker.ts';
import { permitsMax } from './request-generator.ts';
import type { HoldEvents } from './table-checker.ts';

/** A process that can hold locks. */
export interface HolderProcess {
  readonly name: string;
  readonly isAlive: boolean;
  /** The machine is suspended. Its holds are checked when it wakes up. */
  readonly isAsleep: boolean;
  /** The process is paused, so it cannot receive notifications. */
  readonly isStopped: boolean;
  /** The total time for which the machine was suspended, in milliseconds. */
  readonly sleptMs: number;
  readonly clock: Pick<NodeClock, 'now' | 'frozenSince'>;
  /** `revoked`: the tokens whose revocations its thread has sent to it. */
  readonly thread?: { readonly revoked: ReadonlySet<number> } | undefined;
}

/** A hold that a process has received. */
export interface Claim {
  readonly hold: Hold;
  readonly by: HolderProcess;
  /** The holder has requested the release. */
  isReleased: boolean;
  /** The holder was notified of the loss. */
  knowsLoss: boolean;
  /**
   * The value of `sleptMs` of the process when the cluster last confirmed the hold. If the process has slept since
   * then, the hold is in doubt until the next answer: `isHeld` is false, but the lock may not be lost.
   */
  sleptMs: number;
  /** Callers of the same process can have the hold next. */
  isShared: boolean;
  /** The monotonic time of the holder when the lock was granted. */
  readonly grantedMs: number;
}

/** The state that was known when a request was sent. */
export interface RequestTime {
  /** The claims on the lock. */
  readonly claims: readonly Claim[];
  /** The highest token that any process had received. */
  readonly tokenHighest: number;
  /** The request is reentrant. */
  readonly mayEnter: boolean;
  /** The caller uses local hand-off, so the request of an earlier caller can stand for it. */
  readonly isShared?: true;
}

/** The result of an inspection. */
export interface InspectedLock {
  readonly name: string;
  readonly tokens: readonly number[];
}

/**
 * Checks the rules of locks from the view of their users. O1: incompatible holds never exist at the same time, and a
 * holder learns of a loss before the next grant. O2: tokens rise, and under one token turns do. O5: a linearizable read includes all that was known
 * when it was requested. O6: the cluster ends no session whose holder may still rely on its locks. O10: after a holder
 * was notified that its hold was revoked, it no longer has it, and at the end all holders have been notified.
 */
export class LockChecker implements HoldEvents {
  readonly registers: RegisterChecker;
  readonly contention: ContentionChecker;
  readonly #checker: InvariantChecker;
  /** False if clock rates differ by more than the documented bound. */
  readonly #isBounded: boolean;
  readonly #afterTurn: (check: () => void) => void;
  readonly #ttlMs: number;
  readonly #claims = new Map<string, Set<Claim>>();
  /** The newest hold of each lock. */
  readonly #newest = new Map<string, Claim>();
  readonly #tokens = new Set<number>();
  /** The newest turn of each token, and who had it. */
  readonly #turns = new Map<
    number,
    { readonly by: HolderProcess; readonly turn: number; readonly owner: Hold['owner'] }
  >();
  /** Tokens of revoked holds. Their holders may be notified after the next grant. */
  readonly #forced = new Set<number>();
  /** The token of each upgraded hold before its upgrade. */
  readonly #former = new Map<number, number>();
  #tokenHighest = 0;
  /** For each lock, also across a restore. */
  readonly #highestOf = new Map<string, number>();
  #clusters = 1;

  /**
   * `afterTurn` runs a check when the whole log entry has been processed. `ttlMs` is the TTL of all sessions; it is
   * needed if machines can be stopped with their clocks.
   */
  constructor(
    checker: InvariantChecker,
    {
      isBounded,
      afterTurn,
      ttlMs = 0,
    }: { readonly isBounded: boolean; readonly afterTurn: (check: () => void) => void; readonly ttlMs?: number },
  ) {
    this.#ttlMs = ttlMs;
    this.#checker = checker;
    this.#isBounded = isBounded;
    this.#afterTurn = afterTurn;
    this.contention = new ContentionChecker(checker, afterTurn);
    this.registers = new RegisterChecker(checker, (lock) => this.#newest.get(lock)?.hold.token ?? 0);
  }

  /**
   * A cluster was restored, perhaps with older holds. Tokens still rise, and processes of the former cluster may still
   * rely on their locks.
   */
  newCluster(): void {
    this.#clusters += 1;
    this.#newest.clear();
    this.registers.newCluster();
  }

  /** Whether clock rates are within the documented bound, so that `isHeld` must be correct. */
  get isBounded(): boolean {
    return this.#isBounded;
  }

  /** Whether the hold was revoked. Its holder may not know it yet. */
  wasForced(token: number): boolean {
    return this.#forced.has(token);
  }

  /** Whether a later hold of the same exclusive lock exists. */
  isSucceeded({ hold }: Claim, token: number): boolean {
    return hold.mode === 'X' && (this.#newest.get(hold.name)?.hold.token ?? 0) > token;
  }

  /** Returns the state that is known now, for a request that is sent now. */
  requestTime(name = '', mayEnter = false): RequestTime {
    return { claims: [...(this.#claims.get(name) ?? [])], tokenHighest: this.#tokenHighest, mayEnter };
  }

  /** A caller with local hand-off can get the grant of an earlier request. Its token rises only for its own lock. */
  turnTime(name: string): RequestTime {
    return { ...this.requestTime(name), tokenHighest: this.#highestOf.get(name) ?? 0, isShared: true };
  }

  granted(by: HolderProcess, hold: Hold, moment: RequestTime): Claim {
    const { name, token } = hold;
    const isEntry = this.#isEntry(by, hold, moment);
    if (isEntry) this.#checker.count('re-entries');
    else this.#checkTurn(by, hold);
    const isKnown = isEntry || hold.turn > 1;
    const isNew = isKnown || !this.#tokens.has(token);
    this.#checker.assert(isNew, 'O2', () => `token ${token} of ${name} was given out twice`);
    // The grant for an earlier caller is on its way, the hold is revoked, another process gets the lock, and only then does this
    // caller ask. It gets the revoked hold, as any later turn does until the revocation arrives.
    const isRevokedTurn = moment.isShared === true && this.#forced.has(token);
    const rises = isKnown || isRevokedTurn || token > moment.tokenHighest;
    this.#checker.assert(rises, 'O2', () => `${by.name} gets ${name} with token ${token} after ${moment.tokenHighest}`);
    this.#tokens.add(token);
    this.#tokenHighest = Math.max(this.#tokenHighest, token);
    this.#highestOf.set(name, Math.max(this.#highestOf.get(name) ?? 0, token));
    const reported = { isReleased: false, knowsLoss: hold.loss !== undefined };
    const claim: Claim = { hold, by, ...reported, isShared: false, sleptMs: by.sleptMs, grantedMs: by.clock.now() };
    const claims = this.#claims.get(name) ?? new Set();
    this.#checkNotified(claims, claim);
    this.#claims.set(name, claims.add(claim));
    const former = this.#newest.get(name);
    if (former === undefined || former.hold.token < token || hold.turn > former.hold.turn)
      this.#newest.set(name, claim);
    this.check(name);
    return claim;
  }

  /** O2: a pair of token and turn is given out once, and each turn follows the one before, in the same process. */
  #checkTurn(by: HolderProcess, { name, token, turn, owner }: Hold): void {
    const former = this.#turns.get(token);
    const isNext = turn === 1 ? former === undefined : former?.by === by && turn === former.turn + 1;
    const text = (): string => `${by.name} gets turn ${turn} of ${name} (${token}) after turn ${former?.turn ?? 0}`;
    this.#checker.assert(isNext, 'O2', text);
    this.#turns.set(token, { by, turn, owner });
    if (turn > 1) this.#checker.count('local hand-offs');
  }

  /** Whether an owner acquires a lock again that it holds, or has held since it asked. */
  #isEntry(by: HolderProcess, { name, token, owner }: Hold, moment: RequestTime): boolean {
    if (owner === undefined) return false;
    const first = moment.mayEnter && token > moment.tokenHighest ? this.#turns.get(token) : undefined;
    if (first?.by === by && first.owner === owner) return true;
    const claims = [...(this.#claims.get(name) ?? []), ...moment.claims];
    return claims.some((claim) => claim.by === by && claim.hold.token === token && claim.hold.owner === owner);
  }

  /** A hold was upgraded. Its new token must be higher than all that were known at the request. */
  upgraded({ name, token }: Hold, moment: RequestTime): void {
    const isNew = !this.#tokens.has(token) && token > moment.tokenHighest;
    this.#checker.assert(isNew, 'O2', () => `${name} is upgraded with token ${token} after ${moment.tokenHighest}`);
    this.#tokens.add(token);
    this.#tokenHighest = Math.max(this.#tokenHighest, token);
    this.check(name);
  }

  /** The holder releases the lock. It may not know yet that the lock is lost. */
  released(claim: Claim): void {
    claim.isReleased = true;
    this.#claims.get(claim.hold.name)?.delete(claim);
  }

  /** The process ended, and its holds with it. */
  died(by: HolderProcess): void {
    for (const claims of this.#claims.values()) {
      for (const claim of claims) if (claim.by === by) claims.delete(claim);
    }
  }

  /** The cluster ends a session after its TTL, and with it the hold with `token`. */
  expired(name: string, token: number): void {
    if (!this.#isBounded) return;
    for (const claim of this.#claims.get(name) ?? []) {
      const { hold, by } = claim;
      if (hold.token !== token || !by.isAlive || by.isAsleep) continue;
      this.#checker.assert(
        !hold.isHeld || this.#isExcusedByFreeze(claim),
        'O6',
        () => `${by.name} still holds ${name} (token ${token}) when its session ends`,
      );
    }
  }

  converted(had: number, token: number): void {
    if (had !== token) this.#former.set(token, had);
  }

  claimsChanged(claims: readonly ModelClaim[]): void {
    this.contention.claimsChanged(claims);
  }

  /** The hold was revoked. Its former tokens count as well, because the holder may not know yet of an upgrade. */
  forced(token: number): void {
    for (let each: number | undefined = token; each !== undefined; each = this.#former.get(each))
      this.#forced.add(each);
  }

  /** O10: after the faults, all holders of revoked holds have been notified. */
  checkAtEnd(): void {
    for (const [name, claims] of this.#claims) {
      for (const { hold, by, knowsLoss } of claims) {
        const isKnown = !this.#forced.has(hold.token) || !by.isAlive || knowsLoss;
        this.#checker.assert(isKnown, 'O10', () => `${by.name} never hears that ${name} (${hold.token}) was taken`);
      }
    }
  }

  /** Must run before `isHeld` is read, because that makes the holder check its clock. */
  #checkNotified(claims: ReadonlySet<Claim>, next: Claim): void {
    if (!this.#isBounded) return;
    for (const { hold, by, knowsLoss, sleptMs } of claims) {
      if (!conflict(hold, next.hold)) continue;
      const isInDoubt = by.sleptMs > sleptMs;
      // After a machine was stopped with its clocks, its sessions may seem valid for up to one TTL.
      const mayBeMisled = by.clock.frozenSince(by.clock.now() - this.#ttlMs) > 0;
      const mayNotKnow = hold.token > next.hold.token || !by.isAlive || by.isStopped || isInDoubt || mayBeMisled;
      const text = (): string =>
        `${by.name} was not notified of the loss of ${hold.name} (token ${hold.token}) in time`;
      if (!mayNotKnow && !knowsLoss) this.#unlessForced([hold], ([left]) => left === undefined, text);
    }
  }

  /** O15: a holder knows of each revocation that its thread has sent, even if its event loop is blocked. */
  #checkRevocationSeen({ hold, by, knowsLoss }: Claim): void {
    if (knowsLoss || !by.isAlive || by.isAsleep || by.thread?.revoked.has(hold.token) !== true) return;
    if (by.isStopped) this.#checker.count('revocations behind a blocked loop');
    this.#checker.assert(
      !hold.isHeld,
      'O15',
      () => `${by.name} holds ${hold.name} (${hold.token}) after its revocation`,
    );
  }

  /** Checks O1, O10 and O15 for one lock or for all. */
  check(only?: string): void {
    if (!this.#isBounded) return;
    for (const [name, claims] of this.#claims) {
      if (only !== undefined && only !== name) continue;
      for (const claim of claims) this.#checkRevocationSeen(claim);
      for (const { hold, by, knowsLoss } of claims) {
        const isOver = !knowsLoss || !hold.isHeld;
        this.#checker.assert(
          isOver,
          'O10',
          () => `${by.name} was notified of the loss of ${name}, and holds it (${hold.token})`,
        );
      }
      const holders = [...claims].filter(
        (claim) =>
          claim.by.isAlive &&
          !claim.by.isAsleep &&
          !this.#forced.has(claim.hold.token) &&
          claim.hold.isHeld &&
          !this.#isExcusedByFreeze(claim),
      );
      const holds = holders.map(({ hold }) => hold);
      if (areCompatible(holds)) continue;
      const names = holders.map(({ hold, by }) => `${by.name} (${hold.mode}, token ${hold.token})`).join(' and ');
      this.#unlessForced(holds, areCompatible, () => `${name} is held by ${names}`);
    }
  }

  /** O5: an inspection shows the metadata of each hold. */
  shown(name: string, holders: readonly { readonly token: number; readonly metadata: string | null }[]): void {
    for (const { token, metadata } of holders) {
      const claims = [...(this.#claims.get(name) ?? [])].filter(
        ({ hold }) => hold.token === token && hold.owner === undefined,
      );
      for (const { hold } of claims) {
        const reported = hold.options?.metadata ?? null;
        if (reported !== null) this.#checker.count('metadata');
        this.#checker.assert(
          metadata === reported,
          'O5',
          () => `${name} (token ${token}) shows ${metadata}, not ${reported}`,
        );
      }
    }
  }

  /**
   * Whether the hold seems valid only because its machine was stopped with all its clocks. No clock of the machine
   * shows that (G8), so it is excused, but only for the time of the stop.
   */
  #isExcusedByFreeze({ hold, by, grantedMs }: Claim): boolean {
    const leftMs = hold.remainingMs;
    const guaranteedMs = by.clock.now() + leftMs - (this.#ttlMs - marginOf(this.#ttlMs));
    return leftMs <= by.clock.frozenSince(!hold.isBounded ? guaranteedMs : Math.min(guaranteedMs, grantedMs));
  }

  /** A grant can be reported before the revocation of the former hold is processed here, so the check runs later. */
  #unlessForced(holds: readonly Hold[], isFine: (left: readonly Hold[]) => boolean, text: () => string): void {
    this.#afterTurn(() => {
      const left = holds.filter(({ token }) => !this.#forced.has(token));
      this.#checker.assert(isFine(left), 'O1', text);
    });
  }

  /** Returns a function that checks the answer to an inspection that is requested now. */
  expectation(name: string): (inspected: InspectedLock) => void {
    const claim = this.#newest.get(name);
    const token = claim?.hold.token ?? 0;
    const cluster = this.#clusters;
    const mayBeOver = (): boolean =>
      !this.#isBounded ||
      claim?.isReleased !== false ||
      !claim.by.isAlive ||
      claim.by.isAsleep ||
      this.#forced.has(token);
    return ({ tokens }) => {
      // The hold was upgraded since then and has another token.
      if (cluster !== this.#clusters || claim === undefined || claim.hold.token !== token) return;
      const isAlone = claim.hold.mode === 'X';
      const isOld = isAlone && tokens.some((shown) => shown < token);
      this.#checker.assert(!isOld, 'O5', () => `${name} shows token ${tokens.join()} after ${token} was given out`);
      // The holder may not know yet of an upgrade that it requested.
      const mayBeHigher = isAlone || claim.hold.isConverting;
      const isThere = tokens.some((shown) => shown === token || (mayBeHigher && shown > token));
      // A session may end in the table before its holder knows it.
      const isKnown = isThere || mayBeOver() || !claim.hold.isHeld || this.#isExcusedByFreeze(claim);
      this.#checker.assert(isKnown, 'O5', () => `${name} shows nobody, though ${claim.by.name} holds it with ${token}`);
    };
  }
}

/** Whether two holds of one lock are incompatible. Under one token, only re-entries of an owner are compatible. */
const conflict = (one: Hold, other: Hold): boolean =>
  one.turn !== other.turn || (one.token !== other.token && conflictOfModes(one, other));

const conflictOfModes = (one: Hold, other: Hold): boolean =>
  one.mode === 'S' ? one.permits + other.permits > permitsMax : !compatibleModes.includes(one.mode + other.mode);

const compatibleModes = ['RR', 'RU', 'UR'];

/** Whether all these holds are compatible. */
const areCompatible = (holds: readonly Hold[]): boolean =>
  holds.every((one) => holds.every((other) => one === other || !conflict(one, other))) &&
  holds.reduce((sum, { mode, permits }) => sum + (mode === 'S' ? permits : 0), 0) <= permitsMax;
