import { diagnose, type Finding, isLockedOut, stateOf } from '../../diagnosis/index.ts';
import { type ClientFlags, ExpiredCredentials } from '../common/connect.ts';
import { exitCodes, messageFor } from '../output/exit-codes.ts';
import { print, printJson, type Style, styled } from '../output/output.ts';
import { visible } from '../output/visible.ts';
import { survey } from './survey.ts';

/** Checks all endpoints and members, and prints each finding with its remedy. Returns 0 unless there is an error. */
export async function runDoctor(flags: ClientFlags & { readonly json?: boolean }): Promise<number> {
  const observation = await survey({ ...flags, isThorough: true }).catch((error: unknown) => {
    // Certificates that were made together expire together, and then the client refuses to start with its own.
    if (!(error instanceof ExpiredCredentials)) throw error;
    return { answers: [], expiredCredentials: messageFor(error) };
  });
  const state = stateOf(observation);
  const findings = diagnose(state);
  if (flags.json === true) printJson({ findings: findings.map(jsonOf) });
  else print([...groupsOf(findings).map(textOf), totalOf(findings, state.replies.length)].join('\n\n'));
  if (!findings.some(({ severity }) => severity === 'error')) return 0;
  return isLockedOut(state.answers) || state.expiredCredentials !== undefined
    ? exitCodes.denied
    : exitCodes.unavailable;
}

const jsonOf = ({ check, severity, nodeId, message, remedy }: Finding): object => ({
  check,
  severity,
  nodeId: nodeId ?? null,
  message,
  remedy,
});

type Group = readonly [Finding, ...Finding[]];

/** Findings with the same remedy are shown together, because nodes usually share their options. */
function groupsOf(findings: readonly Finding[]): readonly Group[] {
  const groups = new Map<string, Group>();
  for (const finding of findings) {
    const key = `${finding.severity} ${finding.remedy}`;
    const others = groups.get(key);
    groups.set(key, others === undefined ? [finding] : [...others, finding]);
  }
  return [...groups.values()];
}

const styles: Readonly<Record<Finding['severity'], Style>> = { error: 'bad', warning: 'warning', unknown: 'quiet' };

function textOf(group: Group): string {
  const [{ severity, remedy }] = group;
  const checks = [...new Set(group.map(({ check }) => check))];
  const lines = [...new Set(group.map(({ message }) => message)), `remedy: ${remedy}`];
  const heading = `${styled(styles[severity], severity)}: ${checks.join(', ')}`;
  return [heading, ...lines.map((line) => `  ${visible(line)}`)].join('\n');
}

function totalOf(findings: readonly Finding[], nodes: number): string {
  const count = (wanted: Finding['severity']): number => findings.filter(({ severity }) => severity === wanted).length;
  const counts = `${counted(count('error'), 'error')}, ${counted(count('warning'), 'warning')}, ${count('unknown')} unknown`;
  return `${counted(nodes, 'node')} checked: ${findings.length === 0 ? styled('good', 'no findings') : counts}`;
}

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
