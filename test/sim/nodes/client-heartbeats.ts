import { type SessionId, withoutGuard } from '../../../src/commands/index.ts';
import type { Gateway, SessionListener } from '../../../src/gateway/index.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** What a client has heard about one session. */
interface Knowledge {
  /** Tokens that were granted, and neither given back nor reported as revoked. */
  readonly held: Set<number>;
  /** A revocation can arrive before its grant. */
  readonly revoked: Set<number>;
  /** By heartbeat: the tokens that it held when the heartbeat was sent, and that were revoked by then. */
  readonly missed: Map<number, readonly number[]>;
}

/**
 * O16: a remote client that sends a heartbeat after the revocation of a hold learns of the revocation before the heartbeat
 * counts. It wraps the methods of the gateway in place, so it sees the messages of all its connections as the session does.
 */
export function checkClientHeartbeats(simulation: NodeSimulation, name: string, gateway: Gateway): void {
  const sessions = new Map<SessionId, Knowledge>();
  const [open, submit, beat] = [gateway.open.bind(gateway), gateway.submit.bind(gateway), gateway.beat.bind(gateway)];
  const listenerFor = (listener: SessionListener, { held, revoked, missed }: Knowledge): SessionListener => ({
    answered: (sequence, answer) => {
      if (answer.kind === 'granted' && !revoked.has(answer.token)) held.add(answer.token);
      listener.answered(sequence, answer);
    },
    holdRevoked: (hold) => {
      held.delete(hold.token);
      revoked.add(hold.token);
      const processes = [...simulation.cluster.processes.values()];
      const hasBacklog = processes.some(({ isAlive, runtime }) => isAlive && runtime.backlog.requests > 0);
      if (hasBacklog) simulation.count('revocations beside a backlog');
      listener.holdRevoked(hold);
    },
    beatAcknowledged: (counter) => {
      const unknown = missed.get(counter)?.filter((token) => held.has(token)) ?? [];
      const text = () => `heartbeat ${counter} of ${name} counts before it knows that ${unknown.join()} was revoked`;
      simulation.check(() => simulation.checker.assert(unknown.length === 0, 'O16', text));
      listener.beatAcknowledged(counter);
    },
    revokeRequested: (request) => listener.revokeRequested(request),
    contended: (hold) => listener.contended(hold),
    ended: (end, by) => listener.ended(end, by),
  });
  gateway.open = (request, listener, done) => {
    const knowledge: Knowledge = { held: new Set(), revoked: new Set(), missed: new Map() };
    open(request, listenerFor(listener, knowledge), (outcome) => {
      if (outcome.ok) sessions.set(outcome.session, knowledge);
      done(outcome);
    });
  };
  gateway.submit = (request) => {
    const asked = withoutGuard(request);
    if (asked.kind === 'release' || asked.kind === 'abandon') sessions.get(request.session)?.held.delete(asked.token);
    submit(request);
  };
  const submitWith = gateway.submitWith?.bind(gateway);
  gateway.submitWith = (release, write) => {
    sessions.get(release.session)?.held.delete(release.token);
    submitWith?.(release, write);
  };
  gateway.beat = (session, counter) => {
    const knowledge = sessions.get(session);
    const tokens = [...(knowledge?.held ?? [])].filter((token) => simulation.heartbeats.revokedTokens.has(token));
    // A heartbeat that had to wait for a connection passes here again, and counts from the first time.
    if (knowledge !== undefined && !knowledge.missed.has(counter)) knowledge.missed.set(counter, tokens);
    if (tokens.length > 0) simulation.count('heartbeats of clients after revocations');
    beat(session, counter);
  };
}
