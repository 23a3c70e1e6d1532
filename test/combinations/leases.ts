import type { LeaseResult } from '../sim/workloads/lease-oracle.ts';
import { slackMs } from './call.ts';
import { makeCall } from './call-rules.ts';
import type { Hold } from './hold.ts';
import { mayBeForced, poll } from './hold-rules.ts';
import type { Process } from './process.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import type { LeaseStep } from './steps.ts';

/** Makes a call of a lease of the lock `x`. */
export function callLease(world: ScenarioWorld, process: Process, { call: kind, id, ttl, timeout }: LeaseStep): void {
  const { leases, journal } = world;
  const lease = process.provider.createLease('x', id);
  const recorded = leases.begin({ kind, name: 'x', id, from: world.now });
  makeCall<LeaseResult>(world, process, {
    kind: 'lease',
    names: ['x'],
    text: `calls ${kind} of the lease of ${id} with ttl ${ttl} and timeout ${timeout}`,
    limitMs: timeout || world.ttlMs,
    start: ({ signal }) =>
      kind === 'release' ? lease.release({ timeout, signal }) : lease[kind]({ ttl, timeout, signal }),
    resolved: (result) => {
      leases.resolved(recorded, world.now, result);
      journal.count(`lease: ${kind} ${recorded.outcome}`);
      for (const hold of world.holds.filter(({ lock, token }) => lock === 'x' && token < recorded.token)) {
        if (poll(world, hold) && !mayBeForced(world, hold))
          journal.violate('two-holders', `${hold.name} says that it is held, but x was leased since`);
      }
    },
    rejected: ({ outcome }) => leases.rejected(recorded, world.now, outcome),
  });
}

export function extend(world: ScenarioWorld, hold: Hold, ms: number): void {
  const { handle, process } = hold;
  if (handle === undefined) return;
  const extension = { ms, settledAtMs: Number.POSITIVE_INFINITY };
  hold.extensions.add(extension);
  const wasEnding = hold.isEnding;
  const call = makeCall(world, process, {
    kind: 'extend',
    names: [],
    text: `extends ${hold.name} to ${ms}`,
    start: () => handle.extend(ms),
    resolved: () => {
      extension.settledAtMs = world.now;
      world.journal.count('extension');
      if (hold.isEnding) world.journal.count('extension that a release overtakes');
    },
    rejected: ({ code, outcome }) => {
      extension.settledAtMs = world.now;
      if (outcome === 'not-applied' || code === 'INVALID_ARGUMENT') hold.extensions.delete(extension);
      if ((code === 'LOCK_LOST' && !hold.isLost) || (code === 'NOT_HELD' && !wasEnding))
        world.journal.violate('wrong-error', `the extension of ${hold.name} has no reason to fail with ${code}`);
      world.journal.count(`extension fails: ${code}`);
      const { maxHold, reentrant, localHandOff } = hold.call.terms;
      if (code === 'INVALID_ARGUMENT' && maxHold !== undefined && !reentrant && !localHandOff)
        world.journal.violate('wrong-error', `${hold.name} has a maxHold of its own, but cannot be extended`);
    },
  });
  call.dueIn(world.ttlMs + slackMs, 'late-timeout');
}
