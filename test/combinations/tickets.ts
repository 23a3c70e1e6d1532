import type { HolderView } from '../../src/index.ts';
import type { Call, Failure } from './call.ts';
import { makeCall } from './call-rules.ts';
import { keep } from './holder.ts';
import type { Process } from './process.ts';
import type { ScenarioWorld, Ticket } from './scenario-world.ts';

/** Stores the ticket of a request before it is sent, as docs/locks-in-detail.md#transferring-a-lock advises. */
export function issueTicket({ tickets }: ScenarioWorld, request: Call): Ticket {
  const secret = (tickets.length + 1).toString(16).padStart(32, '0');
  const ticket = { name: request.names[0] ?? '', secret, request, attaches: [], void: undefined };
  tickets.push(ticket);
  return ticket;
}

/** A request has failed. If it is sticky and its session has ended, its caller asks by the ticket what became of it. */
export function resolveTicket(world: ScenarioWorld, request: Call, { code, outcome }: Failure): void {
  const ticket = world.tickets.find((each) => each.request === request);
  if (ticket === undefined || request.hasWorked || code === 'LOCK_LOST') return;
  if (outcome === 'not-applied') ticket.void = world.journal.moment();
  else if (code === 'SESSION_EXPIRED' && request.terms.transfer === 'sticky' && request.process.canAct) {
    attach(world, request.process, ticket, { isFinal: true });
  }
}

interface AttachPlan {
  readonly timeout?: number | undefined;
  readonly localOwner?: string | undefined;
  /** The answer `NOT_HELD` means that there will never be a hold with this ticket. */
  readonly isFinal?: boolean;
}

export function attach(
  world: ScenarioWorld,
  process: Process,
  ticket: Ticket,
  { timeout, localOwner, isFinal = false }: AttachPlan,
): void {
  const { journal } = world;
  const { name, secret, request } = ticket;
  const { timeout: _timeout, isBrief: _isBrief, ...terms } = request.terms;
  const call = makeCall(world, process, {
    kind: 'attach',
    names: [name],
    terms: { ...terms, ...(localOwner && { localOwner }) },
    limitMs: timeout || world.ttlMs,
    text: `attaches the ticket of ${request.name}${timeout === undefined ? '' : ` with timeout ${timeout}`}`,
    start: ({ signal }) => process.provider.attachLock({ name, secret }, { timeout, signal }),
    resolved: (handle, ended) => {
      if ((ticket.void ?? ended.began) < ended.began)
        journal.violate('answer-not-final', `${request.name} has left a hold`);
      keep(world, ended, handle);
    },
    rejected: ({ code, outcome }) => {
      if (outcome !== 'not-applied') journal.count('attach is given up after it was sent');
      if (!isFinal || code !== 'NOT_HELD') return;
      journal.count('ticket is void after a lost session');
      ticket.void = journal.moment();
    },
  });
  ticket.attaches.push(call);
}

/**
 * Whether only an operator can be expected to end this hold: it is sticky and has lost its session, or it was attached
 * after its caller had given up.
 */
export function needsOperator(world: ScenarioWorld, lock: string, { session, metadata }: HolderView): boolean {
  const ticket = world.tickets.find(({ request }) => request.name === metadata);
  if (ticket === undefined) return false;
  if (ticket.void !== undefined && lock === ticket.name) {
    world.journal.violate('answer-not-final', `${ticket.request.name} has left a hold of ${lock}`);
  }
  return (
    session === 0 || ticket.attaches.some(({ failure }) => failure !== undefined && failure.outcome !== 'not-applied')
  );
}
