import { setTimeout as pause } from 'node:timers/promises';
import { within } from '../../support/waiting.ts';
import type { Host } from '../host.ts';
import type { Answer, Question } from '../messages.ts';
import type { FaultContext, FaultResult } from './fault.ts';

/** How long the cluster may take to remove or admit a node while others come back, in milliseconds. */
const changeMsMax = 60_000;

/** Removes a running node from the cluster, and lets it join again later without its data. */
export async function members(context: FaultContext): Promise<FaultResult> {
  const { cluster, history, random, rest } = context;
  const host = random.pick(cluster.nodes);
  const others = cluster.nodes.filter((node) => node !== host);
  history.fault('remove', 'start', host.name);
  host.mayFail = true;
  // Its disk must not be lost while it is a member: with another such node, the majority would be gone.
  const isRemoved = await untilDone(context, others, { kind: 'remove-member', nodeId: host.name });
  if (!isRemoved) return { what: 'remove a member', acted: false };
  await rest(random.logUniform(100, 2_000));
  await host.kill();
  host.wipe();
  host.start();
  await untilDone(context, others, { kind: 'add-member', nodeId: host.name });
  history.fault('remove', 'stop', host.name);
  return { what: 'remove a member', acted: true };
}

/** Repeats a change of the members until the cluster has made it. False if the run has a problem, such as a stopped node. */
async function untilDone({ problems }: FaultContext, hosts: readonly Host[], change: Question): Promise<boolean> {
  const giveUpAt = performance.now() + changeMsMax;
  for (;;) {
    const answer = await askOne(hosts, change);
    if (answer?.kind === 'done') return true;
    if (problems.list.length > 0) return false;
    if (performance.now() > giveUpAt) throw new Error(`${JSON.stringify(change)}: ${JSON.stringify(answer)}`);
    await pause(250);
  }
}

/** The first answer other than an error; otherwise the last one. */
async function askOne(hosts: readonly Host[], question: Question): Promise<Answer | undefined> {
  let last: Answer | undefined;
  for (const host of hosts) {
    last = await within(15_000, host.ask(question));
    if (last?.kind === 'done') break;
  }
  return last;
}
