import { describe, expect, it } from 'vitest';
import { defaultCoreLimits } from '../../../raft/index.ts';
import { three } from '../../node/client.ts';
import { ask, clusterWith, policy, standby } from '../../node/member-cluster.ts';
import { AdmissionLimit } from './admission-limit.ts';

const oneAtATime = { ...defaultCoreLimits, appendEntriesMax: 1, inflightMessagesMax: 1 };
const limitMs = 2_000;

/** Adds `d` over a slow link to a cluster with a long log, and waits as the recovery does. The limit is told `limits`. */
function admit({ limits = oneAtATime, isCutOff = false }) {
  const cluster = clusterWith(three, ['d'], { limits: { core: oneAtATime } });
  for (let count = 0; count < 10; count += 1) ask(cluster, policy({ deadAfterMs: 100_000 + count }));
  cluster.linkMs = (from, to) => ([from, to].includes('d') ? 100 : 1);
  expect(ask(cluster, standby('d'))).toEqual({ ok: true });
  if (isCutOff) for (const id of three) cluster.cut(id, 'd');
  const { time } = cluster;
  const startedAt = time.now;
  let workloadsMs: number | undefined;
  const endWorkloads = (): void => {
    workloadsMs ??= Math.round(time.now - startedAt);
  };
  const limit = new AdmissionLimit(limitMs, { cluster, limits, endWorkloads });
  while (limit.leftMs > 0 && !cluster.runtime('d').isReady) {
    limit.observe([...three, 'd']);
    time.advance(500);
  }
  return { isAdmitted: cluster.runtime('d').isReady, waitedMs: Math.round(time.now - startedAt), workloadsMs };
}

describe('the time limit for new members', () => {
  it('waits for a learner that replays one entry for each round trip, and ends the workloads at the usual time', () => {
    expect(admit({})).toMatchObject({ isAdmitted: true, workloadsMs: limitMs });
  });

  it('does not wait for a learner that makes no progress', () => {
    expect(admit({ isCutOff: true })).toMatchObject({ isAdmitted: false, waitedMs: limitMs });
  });

  it('does not wait for a slow learner if the limits do not explain it', () => {
    const expected = { isAdmitted: false, waitedMs: limitMs, workloadsMs: undefined };

    expect(admit({ limits: defaultCoreLimits })).toEqual(expected);
  });
});
