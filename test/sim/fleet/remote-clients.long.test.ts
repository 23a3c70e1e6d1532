import { expect, it } from 'vitest';
import { diskLow } from '../../../src/gateway/index.ts';
import { FleetSimulation } from './fleet-simulation.ts';
import { RemoteClient, RemoteClients } from './remote-clients.ts';

/** The node that serves the only client gets a full disk. */
function atFullDisk() {
  const fleet = new FleetSimulation({ seed: 1, processes: 3, founders: 3, ttlMs: 3_000, locks: 1, userShare: 0 });
  const clients = new RemoteClients(fleet, false);
  for (const name of fleet.names) fleet.start(name);
  fleet.run(15_000);
  clients.add();
  fleet.run(15_000);
  const client = clients.workers[0]?.user;
  if (!(client instanceof RemoteClient)) throw new Error('no client runs');
  const full = client.gateway.view?.nodeId ?? '';
  const disk = fleet.cluster.disks.get(full);
  if (disk === undefined) throw new Error('no node serves the client');
  disk.bytesFree = 1024 * 1024;
  return { fleet, client, full };
}

it('J9 allows a refusal at a full disk if the client reaches no other node', () => {
  const { fleet, client, full } = atFullDisk();

  for (const name of fleet.names) if (name !== full) fleet.cluster.cut(client.name, name);

  expect(fleet.run(90_000, () => fleet.journal.counts.has('clients refused at a full disk'))).toBe(true);
});

it('J9 finds a client that is refused at a full disk although other nodes would serve it', () => {
  const { fleet, client, full } = atFullDisk();

  client.gateway.refusal = () => diskLow(full);

  expect(() => fleet.run(90_000)).toThrow(/J9.*almost full/);
});
