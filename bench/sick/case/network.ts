import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Namespace } from '../../../test/chaos/namespaces/namespace.ts';
import { hitsIn } from '../../../test/chaos/namespaces/packet-rules.ts';
import { startCable } from '../../network/cable.ts';

// The process of a case has namespaces of its own. It is on a bridge, with a further namespace for each node.

export const nodeIds = ['a', 'b', 'c'] as const;

export const hostOf = (id: string): string => `10.213.78.${id.charCodeAt(0)}`;

/** The same at each node. The first is for clients. */
export const ports = [7400, 7401, 7402] as const;

export const endpointOf = (id: string): string => `${hostOf(id)}:${ports[0]}`;

/** `path` begins at the root of the repository. */
export const sourceAt = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

export const execute = async (command: string, ...args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(command, args)).stdout;

async function ip(...lines: readonly string[]): Promise<void> {
  for (const line of lines) await execute('ip', ...line.split(' '));
}

export async function raiseBridge(): Promise<void> {
  // The names of the namespaces are private too, and end with this process.
  mkdirSync('/run/netns', { recursive: true });
  await execute('mount', '-t', 'tmpfs', 'tmpfs', '/run/netns');
  // A bridge without an address of its own would change it with its ports.
  await ip('link add name hub address 02:00:00:00:00:01 up type bridge', 'address add 10.213.78.1/24 dev hub');
}

export async function joinBridge(id: string): Promise<Namespace> {
  const namespace = await Namespace.create(id);
  await ip(`link add name to-${id} master hub up type veth peer name eth0 netns ${namespace.name}`);
  await namespace.ip(`address add ${hostOf(id)}/24 dev eth0`);
  await namespace.ip('link set dev eth0 up');
  return namespace;
}

/** Drops the matching packets that a node sends and receives. That happens on the bridge, so no sender is told. */
export async function dropPackets(id: string, sent: string, received: string): Promise<() => Promise<number>> {
  await execute(
    'nft',
    `table bridge faults {
      counter hits { }
      chain sent { type filter hook prerouting priority 0; ip saddr ${hostOf(id)} ${sent} counter name hits drop; }
      chain received { type filter hook postrouting priority 0; ip daddr ${hostOf(id)} ${received} counter name hits drop; }
    }`,
  );
  return async () => hitsIn(await execute('nft', 'list counter bridge faults hits'));
}

/** Moves a node to a second bridge, which is `delayMs` away. Returns a function that counts its packets. */
export async function delayPackets(id: string, delayMs: number, folder: string): Promise<() => number> {
  await startCable(delayMs, folder);
  await ip(
    'link add name remote up type bridge',
    'link set dev near master hub up',
    'link set dev far master remote up',
  );
  await ip(`link set dev to-${id} master remote`);
  return () => Number(/near: *\d+ +(\d+)/.exec(readFileSync('/proc/net/dev', 'utf8'))?.[1]);
}

/** How many connections the clients have tried to open: `ActiveOpens` of this namespace. */
export const dials = (): number =>
  Number(/^Tcp:(?: -?\d+){4} (\d+)/m.exec(readFileSync('/proc/net/snmp', 'utf8'))?.[1]);

/** How many established connections the clients have to a node. */
export const connectionsTo = (id: string): number =>
  execFileSync('ss', ['-Htn', 'state', 'established', 'dst', endpointOf(id)], { encoding: 'utf8' }).split('\n').length -
  1;
