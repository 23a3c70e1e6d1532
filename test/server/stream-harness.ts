import { AccessControl } from '../../src/access/index.ts';
import type { Query, QueryOutcome } from '../../src/gateway/index.ts';
import { type ClientMessage, clientTuple, messagesOf } from '../../src/protocol/index.ts';
import { ClientPermissions } from '../../src/server/client-permissions.ts';
import { ClientStream } from '../../src/server/client-stream.ts';
import { HeartbeatBatcher } from '../../src/server/heartbeat-batcher.ts';
import type { Value } from '../../src/transport/index.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { bound } from '../node/client.ts';
import { InstantCluster } from '../session/instant-cluster.ts';

/** Permissions without rules. */
const freely = new ClientPermissions({
  access: new AccessControl(undefined),
  credentials: {},
  denied: () => undefined,
});

/** The stream of one client at a simulated node. Its queries are held back in `questions`, for the test to answer. */
export class StreamHarness {
  readonly clock: VirtualClock = new VirtualClock();
  readonly cluster: InstantCluster = new InstantCluster(['a'], { time: this.clock.time });
  readonly questions: { readonly query: Query; readonly done: (outcome: QueryOutcome) => void }[] = [];
  /** False if the node is to report that it has too many requests. */
  hasRoom = true;
  /** With a time, the node is overloaded. */
  readonly load: { retryAfterMs: number | undefined } = { retryAfterMs: undefined };
  readonly sent: Value[] = [];
  /** False if the client reads too slowly. */
  isRead = true;
  readonly stream: ClientStream;

  constructor() {
    this.stream = new ClientStream({
      turnEnd: this.clock,
      node: new Proxy(this.cluster.node, {
        get: (node, key) => {
          if (key === 'hasRoom') return this.hasRoom;
          if (key !== 'query') return bound(node, key);
          return (query: Query, done: (outcome: QueryOutcome) => void) => this.questions.push({ query, done });
        },
      }),
      clock: this.clock,
      channel: {
        send: (frame) => {
          this.sent.push(...(messagesOf(frame) ?? []));
          return this.isRead;
        },
        close: () => undefined,
      },
      permissions: freely,
      heartbeats: new HeartbeatBatcher(this.clock, (session, counter) => this.cluster.node.beat(session, counter)),
      load: this.load,
      views: { current: undefined },
      disconnect: (why) => {
        throw new Error(`expelled: ${why}`);
      },
    });
  }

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
