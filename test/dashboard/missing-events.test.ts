import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { ClusterRecord } from '../../src/dashboard/cluster-record.ts';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { type Clock, systemClock } from '../../src/platform/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { pollMsMax } from '../support/waiting.ts';
import { closeAll, closeAtEnd } from './site.ts';

afterAll(closeAll);

const polling = { timeout: pollMsMax, interval: 20 };

/** A thousand times faster than the clock of the node, apart from the time of day. */
const fast: Clock = {
  ...systemClock,
  now: () => systemClock.now() * 1_000,
  after: (ms, fire) => systemClock.after(ms / 1_000, fire),
};

/** A node that stores only 1,024 events. */
async function openNode(): Promise<HoldfastNode> {
  const folder = temporaryDirectory({ removedBy: closeAtEnd }).path;
  const node = await Holdfast.open({ dataDir: join(folder, 'data'), limits: { keptEvents: 1_024 } });
  closeAtEnd(() => node.close());
  return node;
}

/** Causes more events than the node stores. */
const flood = async (node: HoldfastNode): Promise<void> => {
  await Promise.all(Array.from({ length: 700 }, async (_, at) => (await node.acquireLock(`flood/${at}`)).release()));
};

it('a wait that is older than the stored events is found, and the timeline says when events are missing', async () => {
  const node = await openNode();
  await node.acquireLock('ledger');
  const lostAt = (await node.inspect('ledger')).holders[0]?.since ?? Number.NaN;
  node.acquireLock('ledger').catch(() => undefined);
  await vi.waitFor(async () => expect((await node.inspect('ledger')).waiting).toBe(1), polling);
  await flood(node);
  const events = vi.spyOn(node, 'events');
  const record = new ClusterRecord(node, fast);

  await vi.waitFor(() => {
    record.want();
    expect(record.history.since).toBeDefined();
    expect(record.waits.oldest(1)).toMatchObject([{ name: 'ledger' }]);
    expect(record.waitsRemark).toBe('');
  }, polling);
  // That the past is unknown at the begin is no incident.
  expect(record.timeline.incidents).toEqual([]);
  expect(record.timeline.completeSince).toBeGreaterThan(lostAt);

  // No page polls for a minute.
  await vi.waitFor(() => expect(events.mock.lastCall?.[0]?.signal?.aborted).toBe(true), polling);
  await flood(node);

  await vi.waitFor(() => {
    record.want();
    expect(record.contentionAt(Date.now()).isPartial).toBe(true);
    const [incident] = record.incidents.newest(9);
    expect(incident?.text.at(-1)).toBe(' are missing here: the nodes no longer store them.');
    expect(record.waits.oldest(1)).toMatchObject([{ name: 'ledger' }]);
  }, polling);
});
