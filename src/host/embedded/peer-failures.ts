import { nodeIdOf } from '../../../raft/index.ts';
import type { Failure, PeerRefusal } from '../../gateway/index.ts';
import { BoundedMap } from '../../platform/index.ts';
import type { PeerHandlers, Rejection } from '../../transport/index.ts';

/** Failures of the connection to one peer since it was last established. */
interface PeerFailure {
  /** Why the peer refused this node. */
  readonly byPeer?: string | undefined;
  /** Why this node refused the peer. */
  readonly byUs?: string | undefined;
  /** Result of the last connection attempt. `refused`: the host answered that nothing listens on the port. */
  readonly dial?: 'refused' | 'failed';
}

/** Anybody can begin a handshake, under any id. */
const nodesMax = 1_000;

/** Records why peers are unreachable. A node that finds no leader reports this in its errors. */
export class PeerFailures {
  readonly #failures = new Map<string, PeerFailure>();
  readonly #refusals = new Map<string, PeerRefusal>();
  readonly #linked = new Set<string>();
  /** Whether a node had no data in its latest handshake. */
  readonly #wasBlank = new BoundedMap<string, boolean>(nodesMax);

  /** Wraps the handlers to record failures. */
  observe(handlers: PeerHandlers): PeerHandlers {
    return {
      hello: () => handlers.hello(),
      judge: (hello, weDialled) => {
        this.#wasBlank.set(hello.nodeId, hello.clusterId === undefined);
        return handlers.judge(hello, weDialled);
      },
      inquiry: () => handlers.inquiry(),
      answer: (question, done) => handlers.answer(question, done),
      receive: (from, packet) => handlers.receive(from, packet),
      linkUp: (member, hello) => {
        this.#linked.add(nodeIdOf(member));
        this.#failures.delete(nodeIdOf(member));
        this.#refusals.delete(nodeIdOf(member));
        handlers.linkUp(member, hello);
      },
      linkDown: (nodeId, member, wasRefused) => {
        this.#linked.delete(nodeId);
        this.#failures.set(nodeId, { ...this.#failures.get(nodeId), dial: wasRefused ? 'refused' : 'failed' });
        this.#refusals.delete(nodeId);
        handlers.linkDown(nodeId, member, wasRefused);
      },
      refused: (nodeId, rejection) => {
        this.#refused(nodeId, rejection);
        handlers.refused(nodeId, rejection);
      },
    };
  }

  /** The peers without a connection whose latest handshake was refused. */
  get refusals(): readonly PeerRefusal[] {
    return [...this.#refusals.values()];
  }

  /** The peers whose hosts have refused the latest connection. */
  get notListening(): readonly string[] {
    return [...this.#failures].flatMap(([nodeId, { dial }]) => (dial === 'refused' ? [nodeId] : []));
  }

  #refused(nodeId: string, { by, code, text }: Rejection): void {
    // Nodes refuse each other like this whenever one starts or stops.
    const isOrdinary = code === 'NOT_READY' || code === 'SHUTTING_DOWN';
    const blank = by === 'us' && this.#wasBlank.get(nodeId) === true ? { isBlank: true as const } : {};
    if (!isOrdinary && !this.#linked.has(nodeId)) this.#refusals.set(nodeId, { nodeId, by, code, text, ...blank });
    const { byPeer, byUs } = this.#failures.get(nodeId) ?? {};
    this.#failures.set(nodeId, by === 'peer' ? { byPeer: text, byUs } : { byPeer, byUs: text });
  }

  /** Describes the failures of the given peers (address by node id). Returns undefined if all are connected. */
  failureOf(peers: Readonly<Record<string, string>>): Failure | undefined {
    const known = Object.entries(peers).flatMap(([nodeId, address]) => {
      if (this.#linked.has(nodeId)) return [];
      const failure = this.#failures.get(nodeId) ?? {};
      return [{ text: textOf(`${nodeId} (${address})`, failure), failure: failure }];
    });
    if (known.length === 0) return undefined;
    const wasAnswered = known.some(({ failure }) => failure.byPeer !== undefined || failure.byUs !== undefined);
    return { code: wasAnswered ? 'NOT_READY' : 'CONNECTION', text: known.map(({ text }) => text).join('; ') };
  }
}

const textOf = (peer: string, { byPeer, byUs, dial }: PeerFailure): string => {
  if (byPeer === undefined && byUs === undefined && dial === undefined) return `${peer}: no answer yet`;
  const unreached = dial === 'refused' ? 'nobody listens there' : 'no connection';
  if (byPeer === undefined && byUs === undefined) return `${peer}: ${unreached}`;
  const refusal = byPeer === undefined ? `is refused: ${byUs}` : `refuses: ${byPeer}`;
  return dial === undefined ? `${peer} ${refusal}` : `${peer}: ${unreached}; in the last handshake, it ${refusal}`;
};
