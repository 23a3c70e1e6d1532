import { adapterMutants } from './api/adapter-mutants.ts';
import { callMutants } from './api/call-mutants.ts';
import { cliMutants } from './api/cli-mutants.ts';
import { clockMutants } from './api/clock-mutants.ts';
import { contendedMutants } from './api/contended-mutants.ts';
import { dashboardMutants } from './api/dashboard-mutants.ts';
import { electionMutants } from './api/election-mutants.ts';
import { errorMutants } from './api/error-mutants.ts';
import { eventMutants } from './api/event-mutants.ts';
import { grantMutants } from './api/grant-mutants.ts';
import { handOffMutants } from './api/hand-off-mutants.ts';
import { handOverMutants } from './api/hand-over-mutants.ts';
import { optionMutants } from './api/option-mutants.ts';
import { sessionMutants } from './api/session-mutants.ts';
import { sharedWorkMutants } from './api/shared-work-mutants.ts';
import { sharingMutants } from './api/sharing-mutants.ts';
import { sideMutants } from './api/side-mutants.ts';
import { threadHostMutants } from './api/thread-host-mutants.ts';
import { threadMutants } from './api/thread-mutants.ts';
import { tickMutants } from './api/tick-mutants.ts';
import { addressMutants } from './cluster/address-mutants.ts';
import { admissionMutants } from './cluster/admission-mutants.ts';
import { backupMutants } from './cluster/backup-mutants.ts';
import { certificateMutants } from './cluster/certificate-mutants.ts';
import { delayMutants } from './cluster/delay-mutants.ts';
import { endpointMutants } from './cluster/endpoint-mutants.ts';
import { fairnessMutants } from './cluster/fairness-mutants.ts';
import { familyMutants } from './cluster/family-mutants.ts';
import { fleetMutants } from './cluster/fleet-mutants.ts';
import { followerCommitMutants } from './cluster/follower-commit-mutants.ts';
import { founderMutants } from './cluster/founder-mutants.ts';
import { guardMutants } from './cluster/guard-mutants.ts';
import { historyMutants } from './cluster/history-mutants.ts';
import { leadershipMutants } from './cluster/leadership-mutants.ts';
import { levelMutants } from './cluster/level-mutants.ts';
import { memberMutants } from './cluster/member-mutants.ts';
import { networkMutants } from './cluster/network-mutants.ts';
import { nodeMutants } from './cluster/node-mutants.ts';
import { operatorMutants } from './cluster/operator-mutants.ts';
import { raftMutants } from './cluster/raft-mutants.ts';
import { spareLinkMutants } from './cluster/spare-link-mutants.ts';
import { storageMutants } from './cluster/storage-mutants.ts';
import { tableMutants } from './cluster/table-mutants.ts';
import type { Mutant } from './mutant.ts';

/** All bugs that `npm run mutants` plants, one at a time. */
export const catalogue: readonly Mutant[] = [
  ...raftMutants,
  ...followerCommitMutants,
  ...tableMutants,
  ...familyMutants,
  ...grantMutants,
  ...guardMutants,
  ...nodeMutants,
  ...sessionMutants,
  ...storageMutants,
  ...sideMutants,
  ...eventMutants,
  ...cliMutants,
  ...handOffMutants,
  ...handOverMutants,
  ...historyMutants,
  ...electionMutants,
  ...optionMutants,
  ...operatorMutants,
  ...contendedMutants,
  ...delayMutants,
  ...clockMutants,
  ...errorMutants,
  ...callMutants,
  ...sharedWorkMutants,
  ...networkMutants,
  ...endpointMutants,
  ...spareLinkMutants,
  ...fairnessMutants,
  ...certificateMutants,
  ...addressMutants,
  ...admissionMutants,
  ...levelMutants,
  ...memberMutants,
  ...leadershipMutants,
  ...founderMutants,
  ...fleetMutants,
  ...dashboardMutants,
  ...backupMutants,
  ...sharingMutants,
  ...threadHostMutants,
  ...tickMutants,
  ...adapterMutants,
  ...threadMutants,
];
