import { lostFleetRemedy, type NodeStatus } from '../../gateway/index.ts';
import type { ClientFlags } from '../common/connect.ts';
import { formatDuration } from '../common/duration.ts';
import { endpointsDefault } from '../common/endpoints.ts';

/** The status of one endpoint, or the reason why there is none. `isDenied`: the credentials were refused. */
export type Answer =
  | { readonly endpoint: string; readonly status: NodeStatus }
  | { readonly endpoint: string; readonly error: string; readonly isDenied?: boolean };

/** The members, as the node knows them that has heard most of the cluster. Empty if no member answers. */
export function membersKnown(answers: readonly Answer[]): NodeStatus['members'] {
  const known = statusesIn(answers).filter(({ members }) => members.length > 0);
  const [best] = known.toSorted((a, b) => Number(isLeading(b)) - Number(isLeading(a)) || b.commitIndex - a.commitIndex);
  return best?.members ?? [];
}

/**
 * The members that give this command no answer, but that other nodes reach, each with the id of such a node. Their
 * addresses may be valid only inside their network, while the command comes through a tunnel or a published port.
 */
export function witnessesOf(answers: readonly Answer[]): ReadonlyMap<string, string> {
  const statuses = statusesIn(answers);
  // The leader also notices a member that hangs. Others only know to whom they are connected.
  const witnesses = statuses.some(isLeading) ? statuses.filter(isLeading) : statuses;
  const reached = witnesses.flatMap(({ nodeId, members }) =>
    members
      .filter(({ levels, silentMs = 0 }) => levels !== undefined && silentMs <= silentMsMax)
      .map(({ id }) => [id, nodeId] as const),
  );
  return new Map(reached.filter(([id]) => !statuses.some(({ nodeId }) => nodeId === id)));
}

/** A member that the leader has not heard for this long counts as down. */
const silentMsMax = 3_000;

/** A fleet admits new nodes and replaces lost ones by itself. */
export const isFleet = (answers: readonly Answer[]): boolean =>
  statusesIn(answers).some(({ founders }) => founders !== undefined);

/**
 * Says whether the cluster grants locks while some of its voters do not run, and what to do next. Undefined if all is
 * well, or if no member answers.
 */
export function adviceFor(answers: readonly Answer[]): string | undefined {
  const statuses = statusesIn(answers);
  const voters = votersOf(answers);
  if (voters.all.length === 0) return statuses.some(({ role }) => role === 'blank') ? unfounded(statuses) : undefined;
  const { running, blank, down, needed } = voters;
  if (statuses.every(({ leader }) => leader === undefined)) {
    return running.length >= needed ? electing : withoutQuorum(voters, isFleet(answers));
  }
  const isSealed = statuses.some((status) => status.isSealed === true);
  if (running.length === voters.all.length) return isSealed ? sealed : undefined;
  const spare = running.length - needed;
  const state = `locks are granted; ${spare > 0 ? `${spare} more can fail` : 'they stop if one more voter fails'}`;
  const steps = isFleet(answers) ? fleetSteps : manualSteps;
  return [
    isSealed ? sealed : state,
    down.length === 0 ? undefined : `Start ${down.join(' and ')} again; ${steps.ifDiskIsLost}`,
    blank.length === 0 ? undefined : `The data of ${blank.join(' and ')} is lost: ${steps.replace(blank)}`,
  ]
    .filter((part) => part !== undefined)
    .join('. ');
}

/** The node ids of the voters, by their state. */
interface Voters {
  readonly all: readonly string[];
  readonly running: readonly string[];
  readonly blank: readonly string[];
  readonly down: readonly string[];
  /** How many are a majority. */
  readonly needed: number;
}

function votersOf(answers: readonly Answer[]): Voters {
  const all = [...new Set(membersKnown(answers).flatMap(({ id, voter }) => (voter ? [id] : [])))];
  const rolesOf = (id: string): readonly string[] =>
    statusesIn(answers).flatMap(({ nodeId, role }) => (nodeId === id ? [role] : []));
  const witnesses = witnessesOf(answers);
  const running = all.filter((id) => witnesses.has(id) || rolesOf(id).some((role) => runningRoles.has(role)));
  const blank = all.filter((id) => !running.includes(id) && rolesOf(id).includes('blank'));
  const down = all.filter((id) => !running.includes(id) && !blank.includes(id));
  return { all, running, blank, down, needed: Math.floor(all.length / 2) + 1 };
}

function withoutQuorum({ all, running, blank, down, needed }: Voters, isOfFleet: boolean): string {
  const count = `nothing is granted: ${running.length} of ${all.length} voters run, and ${needed} are needed`;
  const isLost = running.length + down.length < needed;
  if (isOfFleet) {
    const state = isLost
      ? `The data of ${blank.join(' and ')} is lost`
      : `Start ${down.join(' and ')} again. ${unseenFounders}`;
    return `${count}. ${state}. ${lostFleetRemedy}`;
  }
  return isLost
    ? `${count}. The data of ${blank.join(' and ')} is lost, and "holdfast replace" needs a majority. If no disk comes back, ${beginAnew}`
    : `${count}. Start ${down.join(' and ')} again. If too many disks are lost for that, ${beginAnew}`;
}

const unseenFounders =
  'With the option founded, a process that runs without data does not listen until there is a leader';

const beginAnew =
  'make sure that the lost nodes have ended and are not only cut off. Then begin a new cluster with the data that is ' +
  'left: see "The majority is lost" in docs/backup.md';

const sealed = 'nothing is granted, because the cluster is sealed: run "holdfast restore", or "holdfast unseal"';

/** What to do about voters that have lost their data. */
interface Steps {
  readonly ifDiskIsLost: string;
  replace(ids: readonly string[]): string;
}

const manualSteps: Steps = {
  ifDiskIsLost: 'if a disk is lost, see "holdfast replace --help"',
  replace: (ids) => `run ${ids.map((id) => `"holdfast replace ${id}"`).join(', ')}`,
};

const fleetSteps: Steps = {
  ifDiskIsLost: 'an empty disk will do',
  replace: () => 'wait, because the fleet replaces such nodes by itself',
};

const runningRoles: ReadonlySet<string> = new Set(['leader', 'follower', 'candidate', 'learner']);

/** Blank nodes of releases before 0.3.0 give no reason. */
function unfounded(statuses: readonly NodeStatus[]): string {
  const reasons = statuses.flatMap(({ nodeId, role, reason }) =>
    role === 'blank' && reason !== undefined ? [`${nodeId} ${reason}`] : [],
  );
  const found = 'no member of a cluster answers, only blank nodes';
  if (reasons.length > 0) return [`${found}:`, ...new Set(reasons)].join('\n  ');
  return `${found}. A new cluster begins when all its first members run without --join and reach each other`;
}

const electing =
  'nothing is granted at the moment: a majority runs, but has no leader. If that lasts, check that the nodes reach each other';

const isLeading = ({ role }: NodeStatus): boolean => role === 'leader';

const statusesIn = (answers: readonly Answer[]): readonly NodeStatus[] =>
  answers.flatMap((answer) => ('status' in answer ? [answer.status] : []));

/** Whether nodes were reached, and all of them refused the credentials. */
export const isLockedOut = (answers: readonly Answer[]): boolean =>
  answers.every((answer) => 'error' in answer) && answers.some((answer) => answer.isDenied === true);

/** What to do if no node tells its status. */
export function adviceWithoutAnswers(
  answers: readonly Answer[],
  { endpoints, connectTimeout }: ClientFlags,
): string | undefined {
  if (answers.some((answer) => 'status' in answer)) return undefined;
  if (isLockedOut(answers)) return 'this client has no access: check --tls-dir and --token-file, or their variables';
  if ((endpoints ?? process.env['HOLDFAST_ENDPOINTS']) === undefined) {
    return `${endpointsDefault} is only the default: name any node with --endpoints or HOLDFAST_ENDPOINTS`;
  }
  if (answers.length > 1 && answers.every((answer) => 'error' in answer && answer.error.includes('nobody listens'))) {
    return `start the nodes. If they are a fleet and run already, see their logs. ${unseenFounders}; it may need a restore`;
  }
  if (!answers.some((answer) => 'error' in answer && isTimeout(answer.error))) return undefined;
  return `no node has answered in ${formatDuration(connectTimeout)}: if they are far away or busy, raise --connect-timeout`;
}

/** A refusal, a reset and an unknown name have the same error code as a timeout, so only the text tells them apart. */
const isTimeout = (reason: string): boolean =>
  /no answer|no TLS handshake within|takes longer than|: silent |none was tried yet|ETIMEDOUT/.test(reason);
