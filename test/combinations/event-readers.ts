import { abortCall, makeCall } from './call-rules.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import type { ReadEvents } from './steps.ts';

/** One loop over `events`, as a call that settles when the loop ends. `leftovers.ts` checks that its polling ends too. */
export function readEvents(world: ScenarioWorld, { role, prefix, endsBy }: ReadEvents): void {
  const { journal } = world;
  const process = world.processAt(role);
  if (!process.canAct) return;
  makeCall(world, process, {
    kind: 'read events',
    names: [`events of ${prefix}`],
    text: `reads the events of "${prefix}" until a ${endsBy}`,
    start: async ({ signal }) => {
      const events = process.provider.events({ prefix, signal: endsBy === 'return' ? undefined : signal });
      if (endsBy === 'return') signal.addEventListener('abort', () => void events.return());
      for await (const _ of events) {
        journal.count('event is read');
        if (endsBy === 'break') return 'break';
      }
      return 'return';
    },
    resolved: (how) => journal.count(`reader ends by ${how}`),
    rejected: ({ code }) => journal.count(`reader ends by ${code === 'CANCELLED' ? 'signal' : 'error'}`),
  });
}

/** Ends the newest reader. */
export function endReader(world: ScenarioWorld): void {
  const reader = world.calls.findLast(({ kind, isPending }) => kind === 'read events' && isPending);
  if (reader?.process.canAct === true) abortCall(world, reader);
}
