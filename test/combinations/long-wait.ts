import type { Call } from './call.ts';
import { request } from './requests.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import type { ExclusiveLock } from './steps.ts';

/** With tiny limits, the first process waits for this lock until all other work has ended, like a standby in an election. */
export const longWaitLock: ExclusiveLock = 'standby';

export const isLongWait = ({ kind, names }: Call): boolean => kind === 'acquire' && names[0] === longWaitLock;

/** The lock gets a sticky hold without a session, which no fault can end. */
export async function beginLongWait(world: ScenarioWorld): Promise<void> {
  if (world.scenario.tinyLimits === undefined) return;
  const client = world.startClient('incumbent');
  await world.settle(client.provider.acquireLock(longWaitLock, { sticky: true }));
  await world.settle(world.closeClient(client));
  renewLongWait(world);
  await world.advance(30);
}

/** Waits again if the session or the process of the long wait has ended. */
export function renewLongWait(world: ScenarioWorld): void {
  if (world.scenario.tinyLimits === undefined) return;
  const process = world.processAt(0);
  if (!process.canAct || process.closingSince !== undefined) return;
  if (world.calls.some((call) => isLongWait(call) && call.isPending && call.process === process)) return;
  request(world, process, { kind: 'request', role: 0, way: 'acquire', target: longWaitLock });
}

/** Call it when only the long wait is left. */
export async function checkPinnedAnswers(world: ScenarioWorld): Promise<void> {
  const { journal, sessions, scenario, ttlMs } = world;
  if (!world.calls.some((call) => isLongWait(call) && call.isPending)) return;
  journal.count('work ends beside the long wait');
  const pinnedMax = scenario.tinyLimits?.process.pinnedMax ?? 0;
  if (await world.until(() => sessions.mostPinned < pinnedMax, ttlMs)) return;
  journal.violate('pinned-answers', `waits make the table keep ${sessions.mostPinned} answers of a quiet session`);
}
