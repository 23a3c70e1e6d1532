import { adapterMutants } from './adapter-mutants.ts';
import { addressMutants } from './address-mutants.ts';
import { admissionMutants } from './admission-mutants.ts';
import { backupMutants } from './backup-mutants.ts';
import { callMutants } from './call-mutants.ts';
import { certificateMutants } from './certificate-mutants.ts';
import { cliMutants } from './cli-mutants.ts';
import { clockMutants } from './clock-mutants.ts';
import { contendedMutants } from './contended-mutants.ts';
import { dashboardMutants } from './dashboard-mutants.ts';
import { delayMutants } from './delay-mutants.ts';
import { electionMutants } from './election-mutants.ts';
import { endpointMutants } from './endpoint-mutants.ts';
import { errorMutants } from './error-mutants.ts';
import { eventMutants } from './event-mutants.ts';
import { familyMutants } from './family-mutants.ts';
import { fleetMutants } from './fleet-mutants.ts';
import { followerCommitMutants } from './follower-commit-mutants.ts';
import { founderMutants } from './founder-mutants.ts';
import { grantMutants } from './grant-mutants.ts';
import { guardMutants } from './guard-mutants.ts';
import { handOffMutants } from './hand-off-mutants.ts';
import { handOverMutants } from './hand-over-mutants.ts';
import { historyMutants } from './history-mutants.ts';
import { leadershipMutants } from './leadership-mutants.ts';
import { levelMutants } from './level-mutants.ts';
import { memberMutants } from './member-mutants.ts';
import type { Mutant } from './mutant.ts';
import { networkMutants } from './network-mutants.ts';
import { nodeMutants } from './node-mutants.ts';
import { operatorMutants } from './operator-mutants.ts';
import { optionMutants } from './option-mutants.ts';
import { raftMutants } from './raft-mutants.ts';
import { sessionMutants } from './session-mutants.ts';
import { sharingMutants } from './sharing-mutants.ts';
import { sideMutants } from './side-mutants.ts';
import { storageMutants } from './storage-mutants.ts';
import { tableMutants } from './table-mutants.ts';
import { tickMutants } from './tick-mutants.ts';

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
  ...networkMutants,
  ...endpointMutants,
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
  ...tickMutants,
  ...adapterMutants,
];
