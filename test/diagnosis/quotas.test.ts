import { expect, it } from 'vitest';
import { defaultTableLimits } from '../../src/commands/index.ts';
import { diagnose, type Finding, stateOf } from '../../src/diagnosis/index.ts';
import { checkupIn } from '../../src/gateway/index.ts';
import { grantedTo, openOn, readyCluster, three } from '../node/client.ts';

const { cluster, leader } = readyCluster({ limits: { table: { ...defaultTableLimits, locksMax: 5 } } });

/** The findings if the nodes report these quotas. Each has applied more entries than the one before. */
function findingsFor(...reports: readonly unknown[]): readonly Finding[] {
  const answers = three.map((id, at) => ({
    endpoint: `${id}:7400`,
    status: { ...cluster.runtime(id).status(), appliedIndex: at },
    checkup: checkupIn({ checkup: { electionTimeoutMs: 1_000, failedSnapshots: [], quotas: reports[at] } }),
  }));
  return diagnose(stateOf({ answers })).filter(({ check }) => check === 'quota');
}

const leases = (used: number): readonly object[] => [{ quota: 'leases', used, limit: 100 }];

const found = (severity: string, text: string): object => [{ severity, message: expect.stringContaining(text) }];

it('the status of a node gives a warning at 80 % of a quota, and an error at its limit', () => {
  const client = openOn(cluster, leader, 1);
  const findings = [1, 2, 3, 4, 5].map((count) => {
    grantedTo(cluster, client, `lock/${count}`);
    let status: unknown;
    cluster.runtime(leader).query({ kind: 'status' }, (outcome) => {
      status = outcome.ok && outcome.value;
    });
    cluster.time.until(() => status !== undefined, 1_000, 'it has answered');
    return findingsFor(checkupIn(status)?.quotas);
  });

  expect(findings).toMatchObject([[], [], [], found('warning', '4 of 5 locks'), found('error', '5 of 5 locks')]);
});

it.each([
  ['register_bytes', 95_392, 'warning', 'is almost full'],
  ['register_bytes', 95_393, 'error', 'is full'],
  ['results', 150_000, 'warning', 'so new results are not kept'],
  ['node_ids', 100_000, 'warning', 'is full'],
])('a quota is an error only if calls fail: %s at %i of 100,000', (quota, used, severity, text) => {
  expect(findingsFor([{ quota, used, limit: 100_000 }])).toMatchObject(found(severity, text));
});

it('the most recent table that is reported counts', () => {
  expect(findingsFor(leases(100), leases(100), leases(3))).toEqual([]);
  expect(findingsFor(leases(3), leases(90), undefined)).toMatchObject(found('warning', '90 of 100 leases'));
  expect(findingsFor(leases(90), [], 'denied')).toMatchObject(found('warning', '90 of 100 leases'));
});

it('quotas that this client may not see are unknown', () => {
  expect(findingsFor('denied')).toMatchObject(found('unknown', 'may not see'));
});

it('a quota of a later release does not hide the others', () => {
  const later = { quota: 'queues', used: 1, limit: 1 };

  expect(findingsFor([later, ...leases(90)])).toMatchObject(found('warning', 'leases'));
});
