/** Runs a node in this process: opens its store, ports and trace file, and closes them again. */

export {
  type DirectoryLock,
  DirectoryLoss,
  discardMemberData,
  hasDataFiles,
  isRefusedCopy,
  type MemberData,
  memberDataIn,
  type OwnFiles,
  type Reopening,
  realPathOf,
  WholeDataCheck,
} from '../../../storage/index.ts';
export { checkBlankStart, isBlankDirectory } from './blank-start.ts';
export type { AutoJoinNode, ControlledNode } from './controlled-node.ts';
export { type CheckedNode, type Health, healthOf } from './health.ts';
export { dedicateProcess } from './host-checkup.ts';
export {
  type HostRecord,
  readHostRecord,
  readHostRecordSync,
  removeHostRecord,
  writeHostRecord,
} from './host-record.ts';
export { lockFor } from './lock-for.ts';
export { leaderlessness, NodeHost } from './node-host.ts';
export { backupOfStoppedNode, resetDataDir } from './stopped-node.ts';
