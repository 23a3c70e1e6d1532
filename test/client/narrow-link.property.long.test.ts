import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { RemoteQueries } from '../../src/client/remote-queries.ts';
import { SendWindow } from '../../src/client/send-window.ts';
import { defaultPageLimits } from '../../src/gateway/index.ts';
import { RandomStream } from '../../src/testing/index.ts';
import { runs } from '../linearizability/runs.ts';
import { codeOf } from '../testing/start.ts';
import { startSimulated } from '../testing/start-simulated.ts';
import { narrowLink } from './narrow-link.ts';

const conditions = fc.record({
  seed: fc.nat(),
  networkDelay: fc.integer({ min: 1, max: 15 }),
  kBPerSecond: fc.integer({ min: 1_000, max: 5_000 }),
  bufferBytes: fc.integer({ min: 4_000, max: 32_000 }),
});

type Conditions = typeof conditions extends fc.Arbitrary<infer Given> ? Given : never;
type Run = Awaited<ReturnType<typeof start>>;

const { answered, failed } = RemoteQueries.prototype;
const { nextExtraOf } = SendWindow.prototype;

/** Counts what reaches clients from now on. */
function countAnswers() {
  const counts = { refusedReads: 0, grownPages: 0, extraPolls: 0 };
  vi.spyOn(RemoteQueries.prototype, 'failed').mockImplementation(function (this: RemoteQueries, id, failure) {
    if (failure.code === 'LIMIT_EXCEEDED') counts.refusedReads += 1;
    return failed.call(this, id, failure);
  });
  vi.spyOn(RemoteQueries.prototype, 'answered').mockImplementation(function (this: RemoteQueries, message) {
    if (JSON.parse(message.json)?.events?.length > defaultPageLimits.events) counts.grownPages += 1;
    answered.call(this, message);
  });
  vi.spyOn(SendWindow.prototype, 'nextExtraOf').mockImplementation(function (this: SendWindow<unknown>, ids) {
    const extra = nextExtraOf.call(this, ids);
    if (extra !== undefined) counts.extraPolls += 1;
    return extra;
  });
  onTestFinished(() => void vi.restoreAllMocks());
  return counts;
}

/** Three nodes, a writer, and a reader behind a narrow link. Each of the two clients holds a lock. */
async function start({ seed, networkDelay, kBPerSecond, bufferBytes }: Conditions) {
  vi.restoreAllMocks();
  const { cluster, simulation } = await startSimulated({ nodes: 3, seed, networkDelay });
  const writer = cluster.client('writer');
  const guard = await cluster.settle(writer.acquireLock('guard'));
  const link = narrowLink(simulation, kBPerSecond, bufferBytes);
  const reader = cluster.client('reader');
  const held = await cluster.settle(reader.acquireLock('mine'));
  const { nodeId } = await cluster.settle(reader.status());
  const random = new RandomStream(seed, 'workload');
  return { cluster, writer, guard, link, reader, held, nodeId, random, counts: countAnswers() };
}

const faults: Readonly<Record<string, (run: Run) => void>> = {
  'its node crashes': ({ cluster, nodeId }) => cluster.kill(nodeId),
  'its node is cut off from the others': ({ cluster, nodeId }) =>
    cluster.partition(
      [nodeId],
      cluster.nodeIds.filter((id) => id !== nodeId),
    ),
  'the leader freezes': ({ cluster, nodeId }) => cluster.pause(cluster.leader ?? nodeId),
  'its link slows down': ({ link }) => {
    link.kBPerSecond /= 4;
  },
};

/** Reads small answers and then mixed ones, after each of three writes. The bursts overlap. */
async function readInBursts({ cluster, writer, guard, reader, random }: Run): Promise<() => Promise<unknown>> {
  const large = 'x'.repeat(random.int(2_000, 4_000));
  await cluster.settle(writer.createRegister('large').set(large, { guard }));
  const read = async (isLarge: boolean, written: number): Promise<void> => {
    const entry = await reader.createRegister(isLarge ? 'large' : 'counter').get();
    if (isLarge) expect(entry?.value).toBe(large);
    else expect(Number(entry?.value)).toBeGreaterThanOrEqual(written);
  };
  const burst = async (written: number): Promise<unknown> => {
    await writer.createRegister('counter').set(`${written}`, { guard });
    const reads = Array.from({ length: 250 }, (_, at) => read(at >= 100 && random.chance(0.4), written));
    return Promise.all([...reads, written < 3 && burst(written + 1)]);
  };
  return () => burst(1);
}

/** Reads a backlog of events with one or two iterators. */
async function readBacklog({ cluster, writer, reader, random }: Run): Promise<() => Promise<unknown>> {
  const { appliedIndex: after } = await cluster.settle(writer.inspect('guard'));
  const names = Array.from({ length: random.int(1_500, 2_000) }, (_, at) => `row/${at}`);
  await cluster.settle(Promise.all(names.map((name) => writer.acquireLock(name))));
  const read = async (): Promise<void> => {
    const seen = [];
    for await (const event of reader.events({ prefix: 'row/', after })) {
      if (seen.push('name' in event && event.name) === names.length) break;
    }
    expect(seen).toEqual(names);
  };
  return () => Promise.all(Array.from({ length: random.int(1, 2) }, read));
}

/** The same, while readers without events take all places for polls. */
async function readBesideOthers(run: Run): Promise<() => Promise<unknown>> {
  const work = await readBacklog(run);
  for (let left = run.random.int(24, 60); left > 0; left -= 1)
    void codeOf(run.reader.events({ prefix: 'quiet/' }).next());
  await run.cluster.advance(run.random.int(100, 2_000));
  return work;
}

const workloads = [
  { claim: 'gets a current answer to each read', prepare: readInBursts, count: 'refusedReads' },
  { claim: 'gets each event once and in order', prepare: readBacklog, count: 'grownPages' },
  { claim: 'with many readers gets each event once and in order', prepare: readBesideOthers, count: 'extraPolls' },
] as const;

for (const { claim, prepare, count } of workloads) {
  it.each(Object.entries(faults))(`a client ${claim}, and keeps its lock, if %s`, async (_, fault) => {
    const property = fc.property(conditions, async (given) => {
      const run = await start(given);
      const { cluster, counts, held, link, random } = run;
      const work = await prepare(run);
      let isDone = false;
      const working = work().finally(() => {
        isDone = true;
      });
      const injectFault = async (): Promise<boolean> => {
        await cluster.until(() => isDone || counts[count] > 0);
        await cluster.advance(random.int(0, 2 * given.networkDelay));
        const isInterrupted = !isDone;
        fault(run);
        await cluster.settle(working);
        return isInterrupted;
      };

      const [isInterrupted] = await Promise.all([injectFault(), working]);

      expect(held.isHeld).toBe(true);
      await cluster.close();
      // Only a run that has reached all of this counts. The test fails if too few do.
      fc.pre(counts[count] > 0 && isInterrupted && link.stalls > 0);
    });
    await fc.assert(property, { numRuns: runs(2), maxSkipsPerRun: 5, endOnFailure: true });
  });
}
