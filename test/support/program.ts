import { Cli } from './cli.ts';
import type { NodePlace } from './cluster-base.ts';
import type { Subprocess } from './subprocess.ts';

/** What the process of a node is started with. */
export interface Launch extends NodePlace {
  readonly healthListen: string | undefined;
  /** The folder of a built release; undefined for the build of this repository. */
  readonly release: string | undefined;
  readonly flags: readonly string[];
  /** The variables that lead its connections through the links. */
  readonly environment: NodeJS.ProcessEnv;
}

/** Starts the process of a node. */
export type Program = (launch: Launch) => Subprocess;

/** `holdfast serve`. A node that is not among the members gets `--join`. */
export const serve: Program = (launch) => {
  const { nodeId, listen, advertise, members, dataDir, tls, healthListen = 'off' } = launch;
  const args = ['serve', '--node-id', nodeId, '--listen', listen, '--data-dir', dataDir];
  const pairs = Object.entries(members).map((pair) => pair.join('='));
  args.push('--members', pairs.join(), '--health-listen', healthListen);
  if (advertise !== undefined) args.push('--advertise', advertise);
  if (tls !== undefined) args.push('--tls-dir', tls);
  if (!(nodeId in members)) args.push('--join');
  return new Cli([...args, ...launch.flags], launch.environment, launch.release);
};

/** The options of a process with `join: 'auto'`. Any but a founder has a new port at each start. */
export function autoJoinOptions({ nodeId, members, dataDir, healthListen }: Launch): object {
  return { join: 'auto', nodeId, founders: members, listen: members[nodeId] ?? '127.0.0.1:0', dataDir, healthListen };
}
