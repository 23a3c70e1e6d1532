import type { SimulatedCluster } from '../../../src/testing/index.ts';

/** One line of status for each node, for failure reports. */
export function tableOf(cluster: SimulatedCluster): readonly string[] {
  return [...cluster.processes.values()].map(({ host, runtime, isAlive, clock, failures }) => {
    const { role, term, leader, commitIndex, appliedIndex, reason, members } = runtime.status();
    const { log, table, identity, damage } = cluster.disks.get(host)?.image ?? {};
    const state = isAlive ? (clock.isAsleep ? 'asleep' : clock.isStopped ? 'paused' : 'up') : 'down';
    const hard = `term ${log?.hardState.term} vote ${log?.hardState.votedFor ?? '-'}`;
    const kept = `${log?.base.index}..${(log?.base.index ?? 0) + (log?.entries.length ?? 0)}`;
    const disk = `run ${identity?.run} log ${kept} ${hard} table ${table?.head.position.index} ${damage ?? ''}`;
    const words = [reason, ...failures.map(({ text }) => text)].filter((word) => word !== undefined).join('; ');
    const known = members.map(({ id, voter }) => (voter ? id : `(${id})`)).join(' ');
    return `${host} ${state} ${role} term ${term} leader ${leader ?? '-'} commit ${commitIndex} applied ${appliedIndex} | ${known} | ${disk} ${words}`;
  });
}
