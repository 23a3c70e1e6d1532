/**
 * The interface between sessions and the cluster. It is implemented by a node in the same process and by a connection
 * to another one.
 */

export {
  type AdminRequest,
  adminCells,
  adminRequestOf,
  type CallIdentity,
  type ChangeRequest,
  type CutOffMember,
  type Delay,
  type DelayCause,
  deadAfterMsMax,
  deadAfterMsMin,
  delayCauses,
  evenVotersWarning,
  type GeneralAdminRequest,
  isChangeRequest,
  type LeadQuestion,
  type MemberRequest,
  type MemberRole,
  membersMax,
  peerRequestOf,
  type RaiseRequest,
  type SealRequest,
  servesAllQuestion,
  type TransferRequest,
} from './admin-request.ts';
export { decode, schemaOf } from './answer-schema.ts';
export { type BackupPage, backupPageOf } from './backup-page.ts';
export {
  type Checkup,
  type ConfigurationCheckup,
  checkupIn,
  type FailedSnapshots,
  type HostCheckup,
  type PeerRefusal,
  type ProcessCheckup,
  type SicknessCause,
  withoutConfiguration,
  withoutQuotas,
} from './checkup.ts';
export {
  type ClusterEvent,
  type EventBody,
  type EventPosition,
  type EventsAnswer,
  type EventsGap,
  type EventsPage,
  type EventsQuery,
  isBefore,
  laterOf,
  longPollMs,
  wholeEntry,
} from './cluster-event.ts';
export { errorFor, failureBehind } from './errors.ts';
export {
  changeFailureKinds,
  type EndpointFailure,
  type Failure,
  type FailureCode,
  type FailureKind,
  failureCodes,
  kindCells,
  mayBeCutOff,
  nodeFull,
  openFailures,
  withdrawnQuery,
} from './failure.ts';
export {
  admissionNeedsLeader,
  decodeFailure,
  decodePeerRefusal,
  diskLow,
  fullLeader,
  isOtherPackageVersion,
  leaderChanged,
  otherPackageVersion,
  type PeerRefusalKind,
  sicknessCauseIn,
  sicknessTexts,
  waitsForAdmission,
  waitsForAgreement,
  withoutAdmissionCommands,
} from './frozen-texts.ts';
export type {
  AdminOutcome,
  BeatHandler,
  Consistency,
  Gateway,
  Inbox,
  OpenOutcome,
  OpenRequest,
  Query,
  QueryOutcome,
  ReportedEnd,
  Route,
  SessionHeartbeat,
  SessionListener,
} from './gateway.ts';
export { type LastAnswers, lacksAnswers, withAnswer } from './last-answers.ts';
export { leaveCluster } from './leave-cluster.ts';
export { leftoverLocksIn, withoutLeftovers } from './leftover-locks.ts';
export {
  type Loss,
  type LossCause,
  type LossesQuery,
  lossesListedMax,
  type RecentLosses,
  recentLossesOf,
} from './losses.ts';
export { decodeStatus, type NodeStatus, type NodeSummary } from './node-status.ts';
export {
  failureWithOutage,
  neverLeft,
  type OutageSource,
  sealedCluster,
  timeoutError,
  unsentText,
  waitingFleet,
  withOutage,
} from './outage.ts';
export { defaultPageLimits, type PageLimits } from './page-limits.ts';
export { quotaShortageOf } from './quotas.ts';
export { type Continuation, continuationOf, positionOfPages, type ReadPosition } from './read-position.ts';
export { revokedHoldOf } from './revoked-hold.ts';
export { sessionQuery, wholeSession } from './session-query.ts';
export { awaitsLevel, type MemberBelow, tooOld, upgradePending } from './upgrade-pending.ts';
export { cannotBeSpared, silentMsMax } from './voters.ts';
