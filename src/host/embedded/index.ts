/** Runs a node in this process: opens its store, ports and trace file, and closes them again. */

export { type MemberData, memberDataIn } from '../../../storage/index.ts';
export { healthOf } from './health-checks.ts';
export { type HostRecord, readHostRecord, removeHostRecord, writeHostRecord } from './host-record.ts';
export { lockFor, sharingAdvice } from './lock-for.ts';
export { measuredNode } from './measured-node.ts';
export { leaderlessness, type NodeEnvironment, NodeHost } from './node-host.ts';
export { resetDataDir } from './reset-data-dir.ts';
export { backupOfStoppedNode } from './stopped-node.ts';
