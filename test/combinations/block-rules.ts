import type { Hold } from './hold.ts';
import { extendedUntil, poll } from './hold-rules.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import { sweepMs } from './thread-steps.ts';

/** Blocked applications read `isHeld`, and another process asks whether the cluster has ended their holds in time. */
export async function checkBlocked(world: ScenarioWorld): Promise<void> {
  const { journal } = world;
  const holds = world.holds.filter(({ process, isEnding }) => process.isBlocked && process.canAct && !isEnding);
  const overdue = world.hadFaults ? [] : holds.flatMap((hold) => overdueOf(world, hold) ?? []);
  const reader = world.processes.find((each) => !each.isStopped && each.canAct && each.closingSince === undefined);
  const answers = overdue.map(async ({ hold, rule }) => {
    const isCurrent = await reader?.provider.verify({ name: hold.lock, token: hold.token }).catch(() => undefined);
    if (isCurrent === true) journal.violate(rule, `the cluster still has ${hold.name}`);
    if (isCurrent === false)
      journal.count(rule === 'hung-holder' ? 'hung holder loses its lock' : 'maxHold in a block');
  });
  await world.settle(Promise.all(answers));
  for (const hold of holds) poll(world, hold);
}

/** The rule by which the cluster must have ended this hold of a blocked application by now, if there is one. */
function overdueOf(
  world: ScenarioWorld,
  hold: Hold,
): { readonly hold: Hold; readonly rule: 'hung-holder' | 'unreported-start' } | undefined {
  const { holds, ttlMs } = world;
  const { process, call, grantedAtMs } = hold;
  const { maxHold = Number.POSITIVE_INFINITY, reentrant, localHandOff } = call.terms;
  // A reentry shares the terms of the hold that it has entered.
  const entries = holds.filter(({ lock, token }) => lock === hold.lock && token === hold.token);
  if ([hold, ...entries].some((entry) => entry.call.terms.transfer !== undefined)) return undefined;
  const isOwn = reentrant === undefined && localHandOff === undefined;
  const endsAtMs = Math.max(grantedAtMs + maxHold, extendedUntil(world, hold));
  if (isOwn && world.now >= endsAtMs + sweepMs) return { hold, rule: 'unreported-start' };
  const limitMs = Math.max(process.thread?.blockMsMax ?? 0, sweepMs);
  return process.blockedMs >= limitMs + ttlMs - 1e-3 ? { hold, rule: 'hung-holder' } : undefined;
}
