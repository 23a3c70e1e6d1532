import { expect, it } from 'vitest';
import { type ClientRoute, RandomStream, SimulatedCluster } from '../../src/testing/index.ts';
import { testSeed } from '../seed.ts';
import { distant } from '../sim/distance.ts';
import { clientAt, fleetAt, holders } from './many-clients.ts';

// The simulated network repeats a connect until a cut ends. Behind a Service, a connect stays bound to a pod that is gone.

/** What becomes of a connect during the outage. */
type Fate = 'unanswered' | 'refused' | 'lost by a proxy';

const mixes: readonly (readonly Fate[])[] = [
  ['unanswered'],
  ['unanswered', 'refused'],
  ['unanswered', 'refused', 'lost by a proxy'],
];

/** Lets all connects of twelve holders fail for a random time, which ends shortly before the first of their deadlines. */
function runOutage(
  stream: RandomStream,
  fates: readonly Fate[],
  isCrowded: boolean,
  count: (what: string) => void,
): void {
  const cluster = new SimulatedCluster(['a']);
  cluster.startAll();
  cluster.untilReady();
  const ttlMs = stream.pick([5_000, 10_000, 20_000]);
  let isDown = false;
  const through: ClientRoute['through'] = (dial, clock) => (options) => {
    if (!isDown) return dial(options);
    const fate = stream.pick(fates);
    count(fate);
    if (fate === 'refused') return dial({ ...options, endpoint: 'nobody:7400' });
    return distant(dial, clock, { stepsMs: fate === 'unanswered' ? [1e9] : [1, 1e9] })(options);
  };
  const clients = Array.from({ length: 12 }, (_, at) => {
    cluster.time.advance(stream.between(0, ttlMs / 30));
    return clientAt(cluster, `holder-${at}`, { through }, ttlMs);
  });
  fleetAt(cluster, isCrowded ? 130 : 0);
  expect(clients.map(({ gateway }) => gateway.isCrowded)).not.toContain(!isCrowded);
  // A holder has at least 70 % of its TTL.
  const downMs = 0.7 * ttlMs - stream.between(600, 1_200);

  isDown = true;
  cluster.breakStreams('a');
  cluster.time.advance(downMs);
  isDown = false;
  for (const { open } of clients) if (open().length > 2) count('clients with over two attempts');
  cluster.time.advance(ttlMs / 2);

  const outage = `an outage of ${downMs} ms with a TTL of ${ttlMs} ms`;
  expect(holders(clients), outage).toBe(12);
  expect(
    clients.flatMap(({ open }) => open()),
    outage,
  ).toHaveLength(12);
  expect(Math.max(...clients.map(({ dials }) => dials.length)), outage).toBeLessThan(30);
}

it.each(mixes.flatMap((fates) => [[fates, false] as const, [fates, true] as const]))(
  'holders keep their locks if connects are %j until just before the deadline; crowded: %s',
  (fates, isCrowded) => {
    const stream = new RandomStream(testSeed, `connects ${fates} ${isCrowded}`);
    const counts = new Map<string, number>();
    const runs = Math.ceil(6 * Number(process.env['HOLDFAST_TEST_RUNS'] ?? 0.5));

    for (let run = 0; run < runs; run += 1) {
      runOutage(stream, fates, isCrowded, (what) => counts.set(what, (counts.get(what) ?? 0) + 1));
    }

    if (process.env['HOLDFAST_TEST_COUNTS'] !== undefined) console.log(counts);
    const required = fates.length > 1 ? fates : [...fates, 'clients with over two attempts'];
    expect(required.filter((what) => !counts.has(what))).toEqual([]);
  },
);
