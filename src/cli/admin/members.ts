import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterMember, HoldfastClient } from '../../api/provider/index.ts';
import { evenVotersWarning } from '../../gateway/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { columns } from '../output/columns.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { print, printError, printJson } from '../output/output.ts';
import { lasting } from '../output/times.ts';

export interface MembersFlags extends ClientFlags {
  readonly json?: boolean;
}

export interface AddFlags extends MembersFlags {
  readonly standby?: boolean;
  readonly observer?: boolean;
}

export interface PolicyFlags extends MembersFlags {
  readonly voters?: string;
  readonly replaceDead?: string;
  readonly deadAfter?: number;
}

/** Prints all members, as the leader sees them. */
export async function showMembers(flags: MembersFlags): Promise<void> {
  await using client = await connectWith(flags);
  const members = await client.members();
  if (flags.json === true) return printJson({ members });
  print(columns(['NODE', 'ADDRESS', 'ROLE', 'BEHIND', 'LAST HEARD'], members.map(rowOf)));
}

export async function addMembers(nodeIds: readonly string[], flags: AddFlags): Promise<void> {
  await using client = await connectWith(flags);
  const adding = new AbortController();
  if (flags.json !== true) void reportAdmission(client, nodeIds, adding.signal);
  await client.addMember(nodeIds, { standby: flags.standby, observer: flags.observer }).finally(() => adding.abort());
  const members = await client.members();
  const added = members.filter(({ id }) => nodeIds.includes(id));
  if (flags.json === true) printJson({ added: added.map(({ id, role }) => ({ id, role })) });
  else print(added.map(({ id, role }) => `${id} is now a member: ${role}`).join('\n'));
  if (added.some(isVoter)) warnOfEven(members.filter(isVoter).length, flags);
}

/** Changes the policy if there are flags for it, and prints it. */
export async function memberPolicy({ voters, replaceDead, deadAfter, ...flags }: PolicyFlags): Promise<void> {
  if (voters !== undefined && voters !== 'auto' && voters !== 'manual') {
    throw usageFailure(`--voters: expected auto or manual, got "${voters}"`);
  }
  if (replaceDead !== undefined && replaceDead !== 'on' && replaceDead !== 'off') {
    throw usageFailure(`--replace-dead: expected on or off, got "${replaceDead}"`);
  }
  await using client = await connectWith(flags);
  const isChanged = voters !== undefined || replaceDead !== undefined || deadAfter !== undefined;
  if (isChanged) {
    await client.setMemberPolicy({ voters, replaceDead: replaceDead && replaceDead === 'on', deadAfter });
  }
  const { memberPolicy: policy } = await client.status();
  if (policy === undefined) throw usageFailure('the node that was asked is not a member, so it has no policy');
  if (flags.json === true) return printJson(policy);
  print(
    `voters: ${policy.voters}\nreplace dead voters: ${policy.replaceDead ? 'on' : 'off'}, after ${policy.deadAfter / 1_000} s`,
  );
}

export async function removeMembers(
  nodeIds: readonly string[],
  flags: MembersFlags & { force?: boolean },
): Promise<void> {
  await using client = await connectWith(flags);
  const voters = (await client.members()).filter(isVoter);
  await client.removeMember(nodeIds, { force: flags.force });
  if (flags.json === true) printJson({ removed: nodeIds });
  else print(`${nodeIds.join(', ')}: no longer a member`);
  const left = voters.filter(({ id }) => !nodeIds.includes(id)).length;
  if (left < voters.length) warnOfEven(left, flags);
}

export async function resizeMembers(voters: number, flags: MembersFlags): Promise<void> {
  await using client = await connectWith(flags);
  await client.resizeMembers(voters);
  if (flags.json === true) printJson({ voters });
  else print(`the cluster has ${voters} voting ${voters === 1 ? 'member' : 'members'}`);
  warnOfEven(voters, flags);
}

export async function transferLeader(nodeId: string | undefined, flags: MembersFlags): Promise<void> {
  await using client = await connectWith(flags);
  const leader = await client.transferLeader(nodeId);
  if (flags.json === true) printJson({ leader });
  else print(`${leader} leads the cluster`);
}

const isVoter = ({ role }: ClusterMember): boolean => role === 'leader' || role === 'voter';

function warnOfEven(voters: number, { json }: MembersFlags): void {
  const warning = evenVotersWarning(voters);
  if (warning !== undefined && json !== true) printError(`warning: ${warning}`);
}

const rowOf = ({ id, address, role, behind, silentMs }: ClusterMember): readonly string[] => {
  const isKnown = behind !== undefined && role !== 'leader';
  // A new leader has not heard of a node that ended before.
  const heard = silentMs === undefined ? (isKnown ? 'not by this leader' : '') : shownSilence(silentMs);
  return [id, address, role, behind === undefined ? '?' : `${behind} entries`, heard];
};

const shownSilence = (ms: number): string => (ms < 2_000 ? `${ms} ms ago` : `${lasting(ms)} ago`);

/** An ordinary admission is complete before the first look. */
const lookEveryMs = 5_000;

/** Tells on standard error what the admission of these nodes waits for, whenever that changes, until `signal` aborts. */
async function reportAdmission(
  client: Pick<HoldfastClient, 'members'>,
  nodeIds: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const shown = new Set<string>();
  while (!signal.aborted) {
    // The signal ends both waits by an error. Other errors also reach the admission itself, which reports them.
    const members = await pause(lookEveryMs, undefined, { signal })
      .then(() => client.members({ signal }))
      .catch(() => []);
    for (const text of admissionWaits(members, nodeIds)) {
      if (!shown.has(text)) printError(text);
      shown.add(text);
    }
  }
}

/** One line for each of the nodes that is admitted, and not up to date yet. */
export function admissionWaits(members: readonly ClusterMember[], nodeIds: readonly string[]): readonly string[] {
  const learners = members.filter(({ id, role }) => nodeIds.includes(id) && role !== 'leader' && role !== 'voter');
  return learners.flatMap(({ id, address, behind, silentMs = Number.POSITIVE_INFINITY }) => {
    const remedy = `if the other nodes cannot reach that address, restart ${id} with the right --advertise`;
    // Only the leader knows who answers.
    if (behind === undefined) return [`waiting for ${id} at ${address}: ${remedy}`];
    if (silentMs >= lookEveryMs) return [`waiting for ${id}, which does not answer at ${address}: ${remedy}`];
    return behind > 0 ? [`waiting for ${id}, which is catching up with the log`] : [];
  });
}
