import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { runs } from '../../linearizability/runs.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import type { ProxiedConnection } from '../../support/proxied-connection.ts';
import { quick } from '../../support/quick.ts';
import { within } from '../../support/waiting.ts';
import { BulkyLoad } from '../bulky-load.ts';
import { ConnectionFaults, type Fault } from '../connection-faults.ts';
import { formerHost, NameServer } from '../name-server.ts';

const numRuns = Number(process.env['HOLDFAST_TEST_FAULTS'] ?? runs(8));

const nodeIds = ['a', 'b', 'c'];
const hostOf = (nodeId: string): string => `${nodeId}.test`;

/** The connections are so slow that the load fills them. */
const bytesPerSecond = 2_000_000;

/** The cluster may have to elect a leader, and then works off what has waited. `usualMs`: without faults. */
const limitOf = (usualMs: number): number => 10 * (quick.electionTimeout + usualMs);

const fault: fc.Arbitrary<Fault> = fc.record({
  how: fc.constantFrom('hold', 'hold requests', 'hold replies', 'delay', 'cut', 'end requests', 'end replies'),
  kind: fc.constantFrom('bulk', 'bulk', 'http2', undefined),
  to: fc.constantFrom(...nodeIds, undefined),
  nth: fc.option(fc.nat(20), { nil: undefined }),
  startsAfterMs: fc.nat(1_000),
  // Connections are given up after about a second, so most faults end around that time.
  lastsMs: fc.oneof(
    { weight: 3, arbitrary: fc.integer({ min: 100, max: 1_500 }) },
    fc.integer({ min: 100, max: 5_000 }),
  ),
});

/** The node whose name leads to a former address, also after the faults. */
const outdatedName = fc.constantFrom(...nodeIds, undefined);

/** Every seed needs a new connection to such a node. */
const cutOff: Fault = { how: 'cut', kind: undefined, to: 'a', nth: undefined, startsAfterMs: 0, lastsMs: 100 };

it('a cluster grants locks soon after any faults of single connections have ended, even if a name is outdated', {
  timeout: 180_000 + numRuns * 20_000,
}, async () => {
  const names = new NameServer();
  onTestFinished(() => names.close());
  const outdateNameOf = (outdated: Fault['to']): void => {
    for (const id of nodeIds) names.records.set(hostOf(id), id === outdated ? formerHost : '127.0.0.1');
  };
  outdateNameOf(undefined);
  const network = new ConnectionFaults();
  const onConnection = (to: string, connection: ProxiedConnection): void => {
    connection.limit(bytesPerSecond);
    network.add(to, connection);
  };
  const grpcTo = (to: Fault['to']): readonly ProxiedConnection[] =>
    to === undefined ? [] : network.connectionsOf({ kind: 'http2', to, nth: undefined });
  await using cluster = await InProcessCluster.start({ node: { insecure: true }, links: { hostOf, onConnection } });
  await using load = new BulkyLoad(cluster.nodes);
  let longestMs = 0;
  let foundWithoutName = 0;
  const run = async (faults: readonly Fault[], outdated: Fault['to']): Promise<void> => {
    // The load fills the connections, so a node can need as long to catch up as it was cut off.
    const catchUpMs = Math.max(...faults.map(({ startsAfterMs, lastsMs }) => startsAfterMs + lastsMs));
    const limitMs = limitOf(await load.grants('before the faults')) + catchUpMs;
    outdateNameOf(outdated);
    const before = new Set(grpcTo(outdated));
    await network.suffer(faults);
    const took = (await within(limitMs, load.grantsWithoutLoad('after the faults'))) ?? Number.POSITIVE_INFINITY;
    longestMs = Math.max(longestMs, took);
    expect(took).toBeLessThan(limitMs);
    foundWithoutName += grpcTo(outdated).filter((connection) => !before.has(connection)).length;
  };
  // The cluster keeps what earlier faults did to it, so a failure cannot be reduced.
  const faults = fc.array(fault, { minLength: 1, maxLength: 3 });
  const property = fc.property(faults, outdatedName, run);
  await fc.assert(property, { numRuns, endOnFailure: true, examples: [[[cutOff], 'a']] });
  expect(foundWithoutName).toBeGreaterThan(0);
  if (process.env['HOLDFAST_TEST_FAULTS'] !== undefined) {
    console.log(`${foundWithoutName} connections reached a node whose name was outdated`);
    console.log(`${numRuns} runs; the longest wait for a grant after them took ${Math.round(longestMs)} ms`);
  }
});
