import { slackMs } from './call.ts';
import { expectRefusal, makeCall } from './call-rules.ts';
import type { Process } from './process.ts';
import type { ScenarioWorld } from './scenario-world.ts';

/** The `closeTimeout` of a test cluster. */
const closeMs = 1_000;

export function close(world: ScenarioWorld, process: Process, gracePeriod: number): void {
  if (process.closingSince !== undefined && gracePeriod > 0) return;
  const own = () => world.calls.filter((call) => call.process === process && call.kind !== 'close');
  // The cluster may lose its leader or its majority.
  if (process.isNode) world.hadFaults = true;
  world.journal.count(gracePeriod > 0 ? 'close with a grace period' : 'close at once');
  if (own().some(({ isPending, converted }) => isPending && converted?.isEnding === true))
    world.journal.count('close while a release waits for a change of mode');
  process.closingSince ??= process.runMs;
  for (const call of own()) expectRefusal(world, call);
  makeCall(world, process, {
    kind: 'close',
    names: [],
    text: `closes with a grace period of ${gracePeriod}`,
    limitMs: gracePeriod + closeMs,
    start: () => process.provider.close({ gracePeriod }),
    resolved: () => {
      process.end ??= 'closed';
      for (const call of own()) call.dueIn(0, 'late-close');
    },
  });
}

/** A grace period ends when nothing is held any more. After a fault, the process may have to wait for answers. */
export function expectEndOfGrace(world: ScenarioWorld): void {
  if (world.wasDisturbed) return;
  for (const { process } of world.calls.filter(({ kind, isPending }) => kind === 'close' && isPending)) {
    const open = world.calls.filter((call) => call.process === process && call.isPending);
    if (open.some(({ kind }) => kind !== 'close')) continue;
    if (world.holds.some((hold) => hold.process === process && hold.isInUse)) continue;
    for (const call of open) call.dueIn(closeMs + slackMs, 'needless-grace');
  }
}
