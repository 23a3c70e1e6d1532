import {
  type Answer,
  type ClusterState,
  diagnose,
  type Finding,
  isLockedOut,
  type Reply,
  reasonOf,
  type Silence,
  stateOf,
} from '../../diagnosis/index.ts';
import type { NodeStatus } from '../../gateway/index.ts';
import type { ClientFlags } from '../common/connect.ts';
import { type Cell, columns } from '../output/columns.ts';
import { exitCodes } from '../output/exit-codes.ts';
import { print, printError, printJson, type Style } from '../output/output.ts';
import { visible } from '../output/visible.ts';
import { survey } from './survey.ts';

/** Prints the status of all endpoints and of all members that they report, and returns the exit code. */
export async function showStatus(flags: ClientFlags & { readonly json?: boolean }): Promise<number> {
  const state = stateOf(await survey(flags));
  if (flags.json === true) printJson({ nodes: state.answers.map(jsonOf) });
  else printTable(state);
  return exitCodeOf(state);
}

/** Scripts wait for 0 before they restore a sealed cluster, or while a member is down. `doctor` is stricter. */
function exitCodeOf({ answers, replies, clusters }: ClusterState): number {
  if (isLockedOut(answers)) return exitCodes.denied;
  const hasLeader = replies.some(({ status }) => status.leader !== undefined);
  return hasLeader && clusters.length < 2 ? 0 : exitCodes.unavailable;
}

const jsonOf = (answer: Answer): object =>
  'status' in answer
    ? { endpoint: answer.endpoint, status: answer.status }
    : { endpoint: answer.endpoint, error: answer.error };

const head = ['NODE', 'ENDPOINT', 'ROLE', 'TERM', 'LEADER', 'COMMIT', 'APPLIED', 'LEVEL', 'REMARK'] as const;

/** Findings on the present state are remarks in the table, or else lines below it. Only `doctor` judges the set-up. */
function printTable(state: ClusterState): void {
  const findings = diagnose(state).filter(({ isSetUp }) => isSetUp !== true);
  const rows = state.answers.map((answer) =>
    'error' in answer ? silentRow(answer, state, findings) : rowOf(answer, findings),
  );
  print(columns(head, rows));
  const known = findings.filter(({ severity }) => severity !== 'unknown');
  for (const { message, remedy } of known.filter(needsLine)) printError(visible(`${message}; ${remedy}`));
  if (known.length > 0 && state.replies.length > 0)
    printError('"holdfast doctor" lists all findings with their remedies');
}

const needsLine = ({ check, severity, nodeId, brief }: Finding): boolean =>
  severity === 'error' || check === 'member' || nodeId === undefined || brief === undefined;

function silentRow(silence: Silence, { members }: ClusterState, findings: readonly Finding[]): readonly Cell[] {
  const member = members.find(({ address }) => address === silence.endpoint);
  const text = silence.cause === 'denied' || silence.cause === 'expired' ? 'refused' : 'unreachable';
  const role: Cell = { text, style: member?.state === 'running' ? 'warning' : 'bad' };
  const briefs = findings.flatMap(({ nodeId, brief }) => (member && nodeId === member.id ? (brief ?? []) : []));
  const isExplained = member?.state === 'running' && briefs.length > 0;
  const remarks = isExplained ? briefs : [reasonOf(silence), ...briefs];
  return [member?.id ?? '?', silence.endpoint, role, '', '', '', '', '', remarks.join('; ')];
}

function rowOf({ endpoint, status }: Reply, findings: readonly Finding[]): readonly Cell[] {
  const { nodeId, clusterId, role, term, leader, commitIndex, appliedIndex, level, isSealed } = status;
  const figures = [term, leader ?? 'none', commitIndex, appliedIndex, level ?? ''].map(String);
  const isAboutNode = ({ nodeId: named, reply }: Finding): boolean =>
    named === nodeId && (reply === undefined || reply.status.clusterId === clusterId);
  const briefs = findings.filter(isAboutNode).flatMap(({ brief }) => brief ?? []);
  const remarks = isSealed === true ? ['sealed until a restore', ...briefs] : briefs;
  return [
    nodeId,
    endpoint,
    { text: role, style: styleOf(role) },
    ...figures,
    { text: remarks.join('; '), style: 'warning' },
  ];
}

function styleOf(role: NodeStatus['role']): Style {
  if (role === 'leader' || role === 'follower' || role === 'learner') return 'good';
  return role === 'candidate' || role === 'blank' ? 'warning' : 'bad';
}
