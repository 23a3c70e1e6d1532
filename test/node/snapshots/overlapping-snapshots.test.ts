import { expect, it } from 'vitest';
import type { Packet } from '../../../src/transport/index.ts';
import { grantedTo } from '../client.ts';
import {
  checkpointOf,
  digestOf,
  type LaggingFollower,
  laggingFollower,
  untilCaughtUp,
} from '../forwarding/lagging-follower.ts';

interface Transfer {
  readonly index: number;
  readonly packets: readonly Packet[];
}

const lost = Number.POSITIVE_INFINITY;

const bodyOf = (packet: Packet | undefined): readonly unknown[] =>
  packet?.kind === 'snapshot' && Array.isArray(packet.body) ? packet.body : [];

/** The messages of the next transfer. Its end does not arrive, so the follower installs nothing. */
function nextTransfer({ cluster, leader, lagging }: LaggingFollower): Transfer {
  const packets: Packet[] = [];
  cluster.linkMs = (_from, to, packet) => {
    if (to === lagging && packet?.kind === 'snapshot') packets.push(packet);
    return bodyOf(packet)[0] === 'end' ? lost : 1;
  };
  cluster.time.until(() => bodyOf(packets.at(-1))[0] === 'end', 60_000, 'a transfer ends');
  return { index: checkpointOf(cluster, leader), packets };
}

it.each([
  ['before the core has seen the newer one', 0, 'failed'],
  ['while the newer one is being installed', 2, 'failed'],
  ['after the installation', 200, 'done'],
])('an older snapshot does not replace a newer one if it arrives %s', (_when, afterMs, lastReply) => {
  const harness = laggingFollower();
  const { cluster, leader, lagging, client } = harness;
  cluster.heal();
  const older = nextTransfer(harness);
  for (let n = 0; n < 20; n += 1) grantedTo(cluster, client, `more-${n}`);
  const newer = nextTransfer(harness);
  const sender = cluster.processes.get(leader)?.handlers?.hello();
  const deliver = ({ packets }: Transfer): void => {
    const receiver = cluster.processes.get(lagging)?.handlers;
    for (const packet of packets) receiver?.receive(`${sender?.nodeId}@${sender?.incarnation}`, packet);
  };
  const repliesToOlder: unknown[] = [];
  cluster.diskMs.set(lagging, 5);
  cluster.linkMs = (from, _to, packet) => {
    const [kind, id] = bodyOf(packet);
    if (from === lagging && id === bodyOf(older.packets[0])[1]) repliesToOlder.push(kind);
    else if (kind === 'done' && afterMs === 0) deliver(older);
    else if (kind === 'done') cluster.time.at(afterMs, () => deliver(older));
    // No further transfer may repair the result.
    return kind === undefined ? 1 : lost;
  };

  deliver(newer);
  cluster.time.advance(2_000);

  expect(older.index).toBeLessThan(newer.index);
  expect(cluster.failures(lagging)).toEqual([]);
  expect(checkpointOf(cluster, lagging)).toBe(newer.index);
  expect(repliesToOlder.at(-1)).toBe(lastReply);
  untilCaughtUp(cluster, lagging);
  expect(digestOf(cluster, lagging)).toBe(digestOf(cluster, leader));
});
