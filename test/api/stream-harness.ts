import { AccessControl } from '../../src/access/index.ts';
import type { Query, QueryOutcome } from '../../src/gateway/index.ts';
import { type ClientMessage, clientTuple, messagesOf } from '../../src/protocol/index.ts';
import { ClientPermissions } from '../../src/server/client-permissions.ts';
import { ClientStream, type ServingNode } from '../../src/server/client-stream.ts';
import type { Table } from '../../src/table/index.ts';
import type { Value } from '../../src/transport/index.ts';
import { LocalCluster, LocalGateway } from './local-gateway.ts';
import { VirtualClock } from './virtual-clock.ts';

/** Permissions without rules. */
export const freely = new ClientPermissions({
  access: new AccessControl(undefined),
  credentials: {},
  denied: () => undefined,
});

/** A node that answers queries only when the test says so. Its cluster never fails. */
export class ManualNode extends LocalGateway implements ServingNode {
  readonly questions: { readonly query: Query; readonly done: (outcome: QueryOutcome) => void }[] = [];
  readonly isReady: boolean = true;
  readonly isDiskLow: boolean = false;
  hasRoom = true;
  readonly table: Table;

  constructor(cluster: LocalCluster, clock: VirtualClock) {
    super(cluster, clock);
    this.table = cluster.table;
  }

  override query(query: Query, done: (outcome: QueryOutcome) => void): void {
    this.questions.push({ query, done });
  }

  isKnown(session: number, sequence: number): boolean {
    return this.table.views.answerOf(session, sequence) !== undefined;
  }

  attach(): undefined {}

  detach(): void {}

  forgetOpening(): void {}

  status(): never {
    throw new Error('nobody asks for it here');
  }
}

/** The stream of one client at such a node. */
export class StreamHarness {
  readonly clock: VirtualClock = new VirtualClock();
  readonly cluster: LocalCluster = new LocalCluster(this.clock);
  readonly node: ManualNode = new ManualNode(this.cluster, this.clock);
  readonly sent: Value[] = [];
  /** False if the client reads too slowly. */
  isRead = true;
  readonly stream: ClientStream = new ClientStream({
    node: this.node,
    clock: this.clock,
    channel: {
      send: (frame) => {
        this.sent.push(...(messagesOf(frame) ?? []));
        return this.isRead;
      },
      close: () => undefined,
    },
    permissions: freely,
    knowsDenials: true,
    disconnect: (why) => {
      throw new Error(`expelled: ${why}`);
    },
  });

  say(...messages: readonly ClientMessage[]): void {
    this.stream.receive(messages.map(clientTuple));
    this.clock.pass(5);
  }

  /** The sent messages of one kind. */
  of(kind: string): readonly (readonly Value[])[] {
    return this.sent.filter((body): body is readonly Value[] => Array.isArray(body) && body[0] === kind);
  }

  /** Opens session `n`. The cluster numbers sessions from 1. */
  open(n: number): void {
    this.say({ kind: 'open', id: n, nonce: n.toString(16).padStart(32, '0'), ttlMs: 3_600_000, label: 'rig' });
  }
}
