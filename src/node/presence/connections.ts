import { type CoreStatus, type MemberId, membersOf } from '../../../raft/index.ts';
import { absenceLevel, type SessionId, type TableEvent } from '../../commands/index.ts';
import type { Table } from '../../table/index.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import type { PendingRequests } from '../requests/pending-requests.ts';
import type { Disconnect, RollCallRequest, SendPresence } from './messages.ts';

export interface ConnectionsDeps {
  readonly core: Pick<CoreStatus, 'leader' | 'configuration'>;
  readonly members: Pick<PeerRegistry, 'identity' | 'introductionOf'>;
  readonly requests: Pick<PendingRequests, 'listenerOf' | 'sendOnce'>;
  readonly table: () => Table;
  readonly send: SendPresence;
  readonly wake: () => void;
}

/** The most disconnects in one message. The others follow when these are acknowledged. */
const reportedMax = 10_000;

/** What one node knows about connections, in any role. It tells the leader, whose `Absences` draw the conclusions. */
export class Connections {
  readonly #deps: ConnectionsDeps;
  /** The serials of the disconnects that no leader has acknowledged. */
  readonly #disconnects = new Map<SessionId, number>();
  #unsent: Disconnect[] = [];
  #serial = 0;
  /** Attached sessions whose host in the table may be wrong, and whether each belongs to the process of this node. */
  readonly #isOwn = new Map<SessionId, boolean>();
  /** Sessions whose host was sent to the leader since the last sweep. */
  readonly #hostsSent = new Set<SessionId>();
  readonly #refusing = new Set<MemberId>();

  constructor(deps: ConnectionsDeps) {
    this.#deps = deps;
  }

  /** A number that this node has not used before, also not in an earlier term. */
  nextSerial(): number {
    this.#serial += 1;
    return this.#serial;
  }

  /** A client's session was opened or attached here. `isOwn`: the client is the process of this node. */
  connected(session: SessionId, isOwn: boolean): void {
    this.#disconnects.delete(session);
    if (isOwn || this.#deps.table().views.hostOf(session) !== undefined) this.#isOwn.set(session, isOwn);
    else this.#isOwn.delete(session);
    this.#recordHost(session);
  }

  /** The connection of a session has ended, and this node has not sent its client away. */
  disconnected(session: SessionId): void {
    if (this.#deps.table().level < absenceLevel) return;
    const serial = this.nextSerial();
    this.#disconnects.set(session, serial);
    this.#unsent.push([session, serial]);
    this.#deps.wake();
  }

  acknowledged(disconnects: readonly Disconnect[]): void {
    for (const [session, serial] of disconnects) {
      if (this.#disconnects.get(session) === serial) this.#disconnects.delete(session);
    }
  }

  peerRefused(member: MemberId): void {
    this.#refusing.add(member);
  }

  peerReached(member: MemberId): void {
    this.#refusing.delete(member);
  }

  /** Whether the port of this member has refused a connection, and the member was not reached since. */
  isRefusedBy(member: MemberId): boolean {
    return this.#refusing.has(member);
  }

  answer(leader: MemberId, { id, sessions }: RollCallRequest): void {
    const { core, members, requests, send } = this.#deps;
    // A client may have left just now for a node that has answered already. Its report makes the leader ask again.
    this.flush();
    const attached = sessions.filter((session) => requests.listenerOf(session) !== undefined);
    const peers = membersOf(core.configuration).map((member) => member.id);
    const linked = peers.filter((peer) => members.introductionOf(peer) !== undefined);
    send(leader, { kind: 'roll-call-reply', id, attached, linked });
  }

  onEvent(event: TableEvent): void {
    if (event.kind === 'answered' && event.answer.kind === 'queued') this.#recordHost(event.session);
  }

  /** Reports the new disconnects. Call it in each turn. */
  flush(): void {
    if (this.#unsent.length === 0) return;
    const { core, send } = this.#deps;
    const disconnects = this.#unsent.slice(0, reportedMax);
    this.#unsent = [];
    if (core.leader !== undefined) send(core.leader, { kind: 'disconnects', disconnects });
  }

  /** Repeats what the leader may lack. Call it once per heartbeat interval, and when the leader has changed. */
  sweep(): void {
    this.#unsent = [...this.#disconnects];
    this.flush();
    this.#hostsSent.clear();
    for (const session of this.#isOwn.keys()) this.#recordHost(session);
    for (const member of this.#refusing) {
      if (!membersOf(this.#deps.core.configuration).some(({ id }) => id === member)) this.#refusing.delete(member);
    }
  }

  /**
   * The host of a shared node and a member of a fleet are clients of their own node. If such a process dies, nobody is left
   * to report its connection. So the log records where the session lives, when it first waits.
   */
  #recordHost(session: SessionId): void {
    const isOwn = this.#isOwn.get(session);
    if (isOwn === undefined || this.#hostsSent.has(session)) return;
    const { table, members, requests, wake } = this.#deps;
    if (requests.listenerOf(session) === undefined) return void this.#isOwn.delete(session);
    const { level, views } = table();
    if (level < absenceLevel || !views.isWaiting(session)) return;
    const { nodeId: node, incarnation, run } = members.identity;
    const host = isOwn ? { node, incarnation, run } : undefined;
    const recorded = views.hostOf(session);
    if (recorded?.incarnation === host?.incarnation && recorded?.run === host?.run) return;
    this.#hostsSent.add(session);
    requests.sendOnce({ kind: 'hosted', session, host });
    wake();
  }
}
