import { within } from '../../support/waiting.ts';
import { witnessSeat } from '../hosts.ts';
import { Witness } from '../power/witness.ts';
import type { FaultContext, FaultResult } from './fault.ts';

const what = 'power loss of all nodes';

/** How long the cluster may take to serve again while the network has faults, in milliseconds. */
const serveMsMax = 60_000;

/**
 * Kills all nodes right after a grant, and restarts them with only what has reached their disks. Then all nodes must
 * serve again, and know each grant that was confirmed.
 */
export async function power(context: FaultContext): Promise<FaultResult> {
  const { cluster, history, problems, random, rest } = context;
  const { nodes } = cluster;
  const client = random.pick(cluster.clients);
  const isWhole = await inTime(context, 'not all processes were ready before a power loss', () => allJoined(context));
  if (!isWhole || client.process === undefined) return { what, acted: false };
  const witness = new Witness(client.process, witnessSeat);
  const grants = random.int(5, 50);
  if (!(await inTime(context, 'no grants before a power loss', () => witness.acquire(grants)))) {
    return { what, acted: false };
  }

  const killed = Promise.all(nodes.map((host) => host.kill()));
  history.fault('power', 'start', 'all nodes');
  await killed;
  const lostWrites = await Promise.all(nodes.map((host) => host.disk?.losePower()));
  await rest(random.logUniform(50, 1_000));
  for (const host of nodes) host.start();
  history.fault('power', 'stop', 'all nodes');

  await inTime(context, 'the cluster did not serve after a power loss', async () => {
    await allJoined(context);
    const [first, ...others] = await witness.losses();
    const more = others.length > 0 ? `, and ${others.length} more` : '';
    if (first !== undefined) problems.add('a confirmed grant was lost', `${first}${more}`);
    else context.tally.survivors += witness.grants;
    await checkQuarantine(context);
  });
  return { what, acted: lostWrites.every((isLost) => isLost === true) };
}

async function allJoined({ cluster }: FaultContext): Promise<void> {
  await Promise.all(cluster.hosts.map((host) => host.joined()));
}

/** A node that is quarantined at its start reports that by itself. Its peers can also cause a quarantine later. */
async function checkQuarantine({ cluster, problems }: FaultContext): Promise<void> {
  for (const host of cluster.nodes) {
    const answer = await host.ask({ kind: 'status' });
    if (answer?.kind === 'status' && answer.role === 'quarantined') {
      problems.add('a node was quarantined', `${host.name}, after a power loss`);
    }
  }
}

/** Returns whether `step` has ended. It does not wait in a run that has a problem, such as a node that cannot start. */
async function inTime({ problems }: FaultContext, lateText: string, step: () => Promise<void>): Promise<boolean> {
  if (problems.signal.aborted) return false;
  const ended = step().then(() => true);
  const hasEnded = await within(serveMsMax, Promise.race([ended, problems.first.then(() => false)]));
  if (hasEnded === undefined) problems.add('an operation never ended', lateText);
  return hasEnded === true;
}
