import { expectEndOfGrace } from './closing.ts';
import { endedAt, poll } from './hold-rules.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import type { Wait } from './steps.ts';

/** Lets time pass, and checks the rules that depend on it. */
export async function wait(
  world: ScenarioWorld,
  step: Exclude<Wait, { readonly kind: 'check blocked' }>,
): Promise<void> {
  const { journal } = world;
  if (step.kind === 'wait') await world.advance(step.ms);
  else if (step.kind === 'wait for') {
    const before = journal.countOf(step.event);
    const isHolding = world.holds.some(({ isInUse }) => isInUse);
    const limitMs = { grant: 30, answer: 400, loss: isHolding ? world.ttlMs : 900 }[step.event];
    await world.until(() => journal.countOf(step.event) > before, limitMs);
  } else {
    const first = world.processAt(0);
    const hold = world.holds.findLast(({ process, isInUse }) => process === first && isInUse && first.canAct);
    const isBounded = hold?.call.terms.maxHold !== undefined;
    await world.advance(Math.max(0, Math.floor(isBounded ? (hold.handle?.remaining() ?? 0) : 0) - step.ms));
  }
  checkTime(world);
}

export function checkTime(world: ScenarioWorld): void {
  expectEndOfGrace(world);
  for (const call of world.calls) call.checkDue();
  for (const hold of world.holds) {
    if (hold.call.kind === 'lead' && hold.isLost && !hold.isEnding && !hold.process.isStopped) {
      world.journal.violate('hidden-loss', `${hold.name} is lost, but its leader was not told to stop`);
    }
    if (world.scenario.polls || (hold.isInUse && hasEndedLongAgo(world, endedAt(world, hold)))) poll(world, hold);
  }
}

const hasEndedLongAgo = ({ now, ttlMs }: ScenarioWorld, endedAtMs: number | undefined): boolean =>
  endedAtMs !== undefined && now > endedAtMs + ttlMs;
