import { timings, ttls } from '../hosts.ts';
import { type FaultContext, type FaultResult, namesOf } from './fault.ts';
import { victims } from './victims.ts';

/**
 * Stops processes with SIGSTOP for longer than an election timeout, and half of the time for longer than a session TTL.
 */
export async function pause(context: FaultContext): Promise<FaultResult> {
  const { who, hosts } = await victims(context);
  const { electionTimeout } = timings;
  const sessionTtl = ttls[hosts.every(({ isNode }) => isNode) ? 'node' : 'client'];
  const outlivesSessions = context.random.chance(0.5);
  const ms = outlivesSessions
    ? context.random.between(1.1, 1.8) * sessionTtl
    : context.random.between(1.2, 2.2) * electionTimeout;
  context.history.fault('pause', 'start', namesOf(hosts));
  const stood = await Promise.all(hosts.map((host) => host.freeze()));
  await context.rest(ms);
  for (const host of hosts) host.thaw();
  context.history.fault('pause', 'stop', namesOf(hosts));
  return { what: `pause ${who}${outlivesSessions ? ' beyond the TTL' : ''}`, acted: stood.includes(true) };
}
