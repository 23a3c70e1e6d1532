import { type MemberId, membersOf } from '../../../raft/index.ts';
import type { SessionId } from '../../commands/index.ts';
import type { DutyDeps } from '../duty.ts';
import type { Connections } from './connections.ts';
import type { RollCallReply, RollCallRequest, SendPresence } from './messages.ts';

export interface RollCallDeps extends Pick<DutyDeps, 'status' | 'health' | 'thresholds'> {
  readonly connections: Pick<Connections, 'isRefusedBy' | 'nextSerial'>;
  readonly sendPresence: SendPresence;
}

/** The leader asks all members, including itself, whether some sessions are attached to them. */
export class RollCall {
  readonly startedAt: number;
  readonly #deps: RollCallDeps;
  readonly #request: RollCallRequest;
  readonly #missing: Set<SessionId>;
  /** For each member that has replied: the members to which it has a connection. */
  readonly #links = new Map<MemberId, readonly MemberId[]>();

  constructor(deps: RollCallDeps, sessions: ReadonlySet<SessionId>, now: number) {
    this.startedAt = now;
    this.#deps = deps;
    this.#request = { kind: 'roll-call', id: deps.connections.nextSerial(), sessions: [...sessions] };
    this.#missing = new Set(sessions);
  }

  /** The sessions that no member has so far. */
  get missing(): ReadonlySet<SessionId> {
    return this.#missing;
  }

  /** Whether most voters have replied. */
  get hasMajority(): boolean {
    const { voters } = this.#deps.status().configuration;
    return voters.filter(({ id }) => this.#links.has(id)).length > voters.length / 2;
  }

  /** Repeat it until the call is complete: messages can be lost, and a member may notice late that a peer has gone. */
  ask(): void {
    for (const member of this.#members) this.#deps.sendPresence(member, this.#request);
  }

  /** This call says nothing about the session any more, because the replies may be outdated. */
  exclude(session: SessionId): void {
    this.#missing.delete(session);
  }

  /** Returns the sessions that this reply has found. */
  replied(from: MemberId, { id, attached, linked }: RollCallReply): readonly SessionId[] {
    if (id !== this.#request.id) return [];
    this.#links.set(from, linked);
    return attached.filter((session) => this.#missing.delete(session));
  }

  /** A member that has been silent for an election timeout is not awaited, because it serves no client. */
  isComplete(now: number): boolean {
    const { health, thresholds } = this.#deps;
    const isAwaited = (member: MemberId): boolean =>
      !this.#links.has(member) && !this.isGone(member) && health.of(member).silentMs(now) < thresholds.silentMs;
    return this.#missing.size === 0 || !this.#members.some(isAwaited);
  }

  /** A refused connection is not enough, because a proxy between two members can refuse it too. */
  isGone(member: MemberId): boolean {
    const isLinked = [...this.#links.values()].some((linked) => linked.includes(member));
    return this.#deps.connections.isRefusedBy(member) && !isLinked;
  }

  get #members(): readonly MemberId[] {
    const { self, configuration } = this.#deps.status();
    return [...new Set([self, ...membersOf(configuration).map(({ id }) => id)])];
  }
}
