import { expect, it } from 'vitest';
import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { FleetSimulation } from './fleet-simulation.ts';

/** p1 has lost its disk and has asked for a place. Then the other founders lose theirs, and p1 begins to found a cluster. */
function foundingWhileAsking() {
  const fleet = new FleetSimulation({ seed: 1, processes: 3, founders: 3, ttlMs: 1_000, locks: 1 });
  const restartEmpty = (name: string): void => {
    fleet.kill(name);
    fleet.wipe(name);
    fleet.start(name);
  };
  for (const name of fleet.names) fleet.start(name);
  fleet.run(20_000, () => fleet.oracle.grants > 0);
  restartEmpty('p1');
  const process = fleet.processes.get('p1');
  if (process === undefined) throw new Error('p1 runs');
  const answers: ((outcome: AdminOutcome) => void)[] = [];
  process.connection.gateway.administer = (_request, done) => void answers.push(done);
  fleet.run(20_000, () => answers.length > 0);
  for (const name of ['p0', 'p2']) restartEmpty(name);
  // The request is open for 10 s.
  if (!fleet.run(9_500, () => fleet.cluster.isAlive('p1'))) throw new Error('p1 has started no node in time');
  return { fleet, process, answer: (outcome: AdminOutcome) => answers[0]?.(outcome) };
}

it.each<[string, AdminOutcome]>([
  ['is granted', { ok: true }],
  ['is refused', { ok: false, failure: { code: 'LIMIT_EXCEEDED', text: 'no place' } }],
  ['fails', { ok: false, failure: { code: 'CONNECTION', text: 'no answer' } }],
])('a founder keeps its node if its request for a place in the lost cluster %s later', (_, outcome) => {
  const { fleet, process, answer } = foundingWhileAsking();
  const node = fleet.cluster.runtime('p1');

  answer(outcome);
  fleet.run(15_000);

  expect(fleet.cluster.runtime('p1') === node).toBe(true);
  expect(process.connection.role).toBe('voter');
});

it('the answer is also ignored if that node has stopped again', () => {
  const { fleet, process, answer } = foundingWhileAsking();
  process.nodeFailed({ code: 'CONNECTION', text: 'the node has failed' });
  // After a failure, the process pauses for a second.
  fleet.run(300);

  answer({ ok: true });

  expect(fleet.cluster.isAlive('p1')).toBe(false);
});
