import { isDeepStrictEqual } from 'node:util';
import type { NodeSettings } from '../../settings.ts';
import type { HostRecord } from '../embedded/index.ts';

/**
 * Why a process with these settings must not share the node of the host; undefined if it may. The options that found a
 * cluster must be equal while there is none, because another process may host the node before it is founded.
 */
export function contradictionWith(host: HostRecord, settings: NodeSettings): string | undefined {
  const { nodeId, members, join, sealed } = settings;
  if (host.nodeId !== nodeId) return difference('nodeId', { host, theirs: host.nodeId, ours: nodeId });
  if (host.founding === undefined) return undefined;
  const [theirs, ours] = [host.founding, { members, join, sealed }];
  for (const option of ['members', 'join', 'sealed'] as const) {
    if (!isDeepStrictEqual(theirs[option], ours[option])) {
      return difference(option, { host, theirs: theirs[option], ours: ours[option] });
    }
  }
  return undefined;
}

interface Difference {
  readonly host: HostRecord;
  readonly theirs: unknown;
  readonly ours: unknown;
}

const difference = (option: string, { host, theirs, ours }: Difference): string =>
  `${option}: this process has ${shown(ours)}, and process ${host.pid}, which hosts the shared node, has ${shown(theirs)}: ` +
  'give all processes that share a data directory the same options';

const shown = (value: unknown): string => (value === undefined ? 'none' : JSON.stringify(value));
