import type { Hold } from '../../../src/session/holds/hold.ts';
import { acquireParams } from '../../acquire-params.ts';
import { assertRule } from '../violation.ts';
import type { FleetSimulation } from './fleet-simulation.ts';
import { RemoteClient } from './remote-clients.ts';

const grantMsMax = 30_000;

/**
 * In a healthy fleet, a client loses its connections while it waits ahead of another, and the lock is released. Both must get
 * it in the end. The queues of the other clients are too short for random resets to reach this often.
 */
export function disconnectFirstWaiter(fleet: FleetSimulation): void {
  const { ttlMs, proxy } = fleet;
  // Within a waiter's second of grace, and beyond it. The session outlasts both.
  const awayTimesMs = [400, ttlMs / 4];
  const [absent, rival] = [new RemoteClient(fleet, 'w1', ttlMs), new RemoteClient(fleet, 'w2', ttlMs)];
  let waiting = 0;
  let failure = 'none has failed';
  const release = (hold: Hold): void => hold.release(() => undefined);
  const ask = (client: RemoteClient, use: (hold: Hold) => void): void => {
    waiting += 1;
    client.pool.acquire(acquireParams({ name: 'queue', waits: true, limitMs: undefined }), (outcome) => {
      if (outcome.kind === 'failed') failure = outcome.error.message;
      if (outcome.kind !== 'granted') return;
      waiting -= 1;
      fleet.oracle.granted(client, outcome.hold, fleet.cluster.time.now);
      use(outcome.hold);
    });
  };
  const awaitGrants = (): void => {
    const areGranted = fleet.run(grantMsMax, () => waiting === 0);
    assertRule(areGranted, 'L11', () => `${waiting} requests of w1 and w2 are not granted: ${failure}`);
  };
  // This opens its session, so that its later requests are not overtaken.
  ask(absent, release);
  awaitGrants();
  for (const awayMs of awayTimesMs) {
    const holds: Hold[] = [];
    ask(rival, (hold) => holds.push(hold));
    awaitGrants();
    ask(absent, release);
    fleet.run(500);
    ask(rival, release);
    proxy.reset(absent.name);
    fleet.run(awayMs / 2);
    holds.forEach(release);
    fleet.run(awayMs / 2);
    proxy.heal();
    awaitGrants();
  }
}
