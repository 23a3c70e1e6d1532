import type { SessionId } from '../../../src/commands/index.ts';
import type { SessionHeartbeat, SessionListener } from '../../../src/gateway/index.ts';
import type { Runtime } from '../../../src/node/index.ts';
import type { Packet } from '../../../src/transport/index.ts';

export interface HeartbeatEvents {
  /** A session that is attached to the node has passed it a heartbeat. */
  received(beat: SessionHeartbeat): void;
  /** The node acknowledges a heartbeat to a session of its own, or as the leader to the node that has forwarded it. */
  acknowledged(beat: SessionHeartbeat): void;
}

/**
 * Reports the heartbeats of sessions at one process of a node. It wraps methods of the runtime and of the listeners in
 * place, because remote clients reach the runtime directly, and the node compares listeners by identity.
 */
export class HeartbeatObserver {
  readonly #events: HeartbeatEvents;
  /** The session of each listener whose method is wrapped. */
  readonly #sessions = new WeakMap<SessionListener, SessionId>();

  constructor(runtime: Runtime, events: HeartbeatEvents) {
    this.#events = events;
    const [beat, open, attach] = [runtime.beat.bind(runtime), runtime.open.bind(runtime), runtime.attach.bind(runtime)];
    runtime.beat = (session, counter) => {
      events.received({ session, counter });
      beat(session, counter);
    };
    runtime.open = (request, listener, done) =>
      open(request, listener, (outcome) => {
        if (outcome.ok) this.#listen(outcome.session, listener);
        done(outcome);
      });
    runtime.attach = (session, nonce, listener) => {
      this.#listen(session, listener);
      return attach(session, nonce, listener);
    };
  }

  /** The node sends this packet to a peer. */
  sends(packet: Packet): void {
    for (const beat of acknowledgedIn(packet)) this.#events.acknowledged(beat);
  }

  #listen(session: SessionId, listener: SessionListener): void {
    const isWrapped = this.#sessions.has(listener);
    this.#sessions.set(listener, session);
    if (isWrapped) return;
    const acknowledged = listener.beatAcknowledged.bind(listener);
    listener.beatAcknowledged = (counter) => {
      const beat = { session: this.#sessions.get(listener) ?? session, counter };
      this.#events.acknowledged(beat);
      acknowledged(counter);
    };
  }
}

function acknowledgedIn(packet: Packet): readonly SessionHeartbeat[] {
  if (packet.kind !== 'forward' || !Array.isArray(packet.body) || packet.body[0] !== 'beat-acks') return [];
  const pairs: readonly (readonly [SessionId, number])[] = packet.body[1];
  return pairs.map(([session, counter]) => ({ session, counter }));
}
