import type { NodeStatus } from '../gateway/index.ts';

/** Such as `a, b and c`. */
export const listOf = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

/** The remedy for nodes that run, but refuse the credentials of others or are refused. */
export const mendCredentials = (nodes: string): string =>
  `check the TLS files, tokens and permissions of ${nodes}. With TLS, each side needs a valid certificate from an authority in the ca of the other`;

/** The remedy for nodes at whose address nobody listens. */
export const startAgain = (nodes: string): string =>
  `start ${nodes} again, unless the end of a node's log says otherwise. If it is running, check its listen address and the firewall`;

/** The remedy for nodes that give no sign at all. */
export const lookAt = (nodes: string): string =>
  `check the machine, the process and the network of ${nodes}: from here, a machine that is down looks like a process that is paused, hangs or is cut off`;

/** A blank node may only have been started in the wrong place. */
export const findData = (nodes: string): string => `check the path and the volume of the data directory of ${nodes}`;

/** Follows the name of a node that answers, but has stopped working. */
export const haltOf = (role: NodeStatus['role']): string =>
  role === 'quarantined' ? 'is in quarantine' : role === 'failed' ? 'has failed' : 'is closed';

/** Follows the name of a blank node that the cluster knows as a member. */
export const withoutData = 'runs without its data';

export const numberWord = (count: number): string =>
  ['none', 'one', 'two', 'three', 'four', 'five'][count] ?? String(count);

export const mebibytes = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)} MiB`;

/** Such as `3 min`. The sign is left out. */
export function timeSpan(ms: number): string {
  const seconds = Math.round(Math.abs(ms) / 1_000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.round(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.round(seconds / 3_600)} h` : `${Math.round(seconds / 86_400)} days`;
}
