import { NotInTimeError } from '../../src/testing/public.ts';
import { expectEndOfGrace } from './closing.ts';
import { endedAt, poll } from './hold-rules.ts';
import type { Wait } from './steps.ts';
import type { World } from './world.ts';

/** Lets time pass, and checks the rules that depend on it. */
export async function wait(world: World, step: Exclude<Wait, { readonly kind: 'check blocked' }>): Promise<void> {
  const { cluster, journal } = world;
  if (step.kind === 'wait') await cluster.advance(step.ms);
  else if (step.kind === 'wait for') {
    const before = journal.countOf(step.event);
    const isHolding = world.holds.some(({ isInUse }) => isInUse);
    const limitMs = { grant: 30, answer: 400, loss: isHolding ? world.ttlMs : 900 }[step.event];
    await until(world, () => journal.countOf(step.event) > before, limitMs);
  } else {
    const first = world.processAt(0);
    const hold = world.holds.findLast(({ process, isInUse }) => process === first && isInUse && first.canAct);
    const isBounded = hold?.call.terms.maxHold !== undefined;
    await cluster.advance(Math.max(0, Math.floor(isBounded ? (hold.handle?.remaining() ?? 0) : 0) - step.ms));
  }
  checkTime(world);
}

/** Resolves to whether the condition became true in time. */
export const until = ({ cluster }: World, condition: () => boolean, limitMs: number): Promise<boolean> =>
  cluster.until(condition, limitMs).then(
    () => true,
    (error: unknown) => (error instanceof NotInTimeError ? false : Promise.reject(error)),
  );

export function checkTime(world: World): void {
  expectEndOfGrace(world);
  for (const call of world.calls) call.checkDue();
  for (const hold of world.holds) {
    if (hold.call.kind === 'lead' && hold.signal.aborted && !hold.isEnding && !hold.process.isStopped) {
      world.journal.violate('hidden-loss', `${hold.name} is lost, but its leader was not told to stop`);
    }
    if (world.scenario.polls || (hold.isInUse && hasEndedLongAgo(world, endedAt(world, hold)))) poll(world, hold);
  }
}

const hasEndedLongAgo = ({ cluster, ttlMs }: World, endedAtMs: number | undefined): boolean =>
  endedAtMs !== undefined && cluster.now > endedAtMs + ttlMs;
