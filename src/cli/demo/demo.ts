import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { CommandFailure } from '../output/exit-codes.ts';
import { DemoCluster, type DemoEvent, nodeIds } from './cluster.ts';
import { sharedNow } from './shared-clock.ts';
import { type DemoHistory, type DemoSummary, summarize } from './summary.ts';

export interface DemoOptions {
  /** How long the workers run after the first leader was elected, in milliseconds. */
  readonly runMs: number;
  /** Aborting it ends the demo early. All processes and files are removed before the demo rejects. */
  readonly signal: AbortSignal;
  /** Receives each line of the timeline. */
  readonly say: (line: string) => void;
  /** Called before the processes are started. */
  readonly watch?: (cluster: DemoCluster) => void;
}

/** Time limit of each stage, such as the start of three processes or an election. */
const timeoutMs = 30_000;

/**
 * Starts three processes with workers, kills the leader, and starts it again. Removes all processes and files in every
 * case.
 */
export async function runDemo(options: DemoOptions): Promise<DemoSummary> {
  const startedAt = sharedNow();
  const say = (text: string): void =>
    options.say(`${((sharedNow() - startedAt) / 1_000).toFixed(2).padStart(7)} s  ${text}`);
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-demo-'));
  try {
    const cluster = await DemoCluster.in(folder, eventPrinter(say));
    try {
      options.watch?.(cluster);
      const history = await play(cluster, options, say);
      return summarize(cluster, history);
    } finally {
      await cluster.abandon();
    }
  } finally {
    // On Windows, a virus scanner may still be reading the files.
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

type Print = (text: string) => void;

async function play(cluster: DemoCluster, { runMs, signal }: DemoOptions, say: Print): Promise<DemoHistory> {
  const { sections } = cluster;
  const come = async (what: string, isReached: () => boolean): Promise<void> =>
    await reached(cluster, { what, isReached }, signal);
  say(`starting three processes, each with a node and two workers: ${addresses(cluster)}`);
  for (const node of nodeIds) cluster.start(node);
  await come('all three nodes', () => cluster.ready.size === nodeIds.length && cluster.leader !== undefined);
  say('the workers contend for three locks; each guards a counter in a file that refuses old tokens');
  await pause(runMs * 0.3, undefined, { signal });

  const killed = cluster.leader;
  if (killed === undefined) return { killed, ...nothingKilled };
  const termBefore = cluster.term;
  say(
    `${sections.grants} critical sections so far; killing the leader ${killed}, process ${cluster.pidOf(killed)}, by SIGKILL`,
  );
  const killedAt = sharedNow();
  await cluster.kill(killed);
  await come('a new leader', () => cluster.leader !== undefined && cluster.term > termBefore);
  const newLeader = cluster.leader;
  await come('a grant after the kill', () => sections.firstRequestedSince(killedAt) !== undefined);
  const gapMs = (sections.firstRequestedSince(killedAt) ?? Number.NaN) - killedAt;
  say(`after the leader was killed, the next grant took ${Math.round(gapMs)} ms`);
  await pause(runMs * 0.25, undefined, { signal });

  say(`starting ${killed} again on its data; its earlier session ends at once, and what it still held is free`);
  const restartedAt = sharedNow();
  cluster.start(killed);
  await come(`${killed} to work again`, () => sections.grantsSince(restartedAt, killed) > 0);
  say(`${killed} is back at work`);
  await pause(runMs * 0.45, undefined, { signal });

  say('stopping all three');
  const closedWell = await cluster.stop(timeoutMs);
  return { killed, killedAt, restartedAt, newLeader, closedWell };
}

const nothingKilled = { killedAt: undefined, restartedAt: undefined, newLeader: undefined, closedWell: false } as const;

const addresses = (cluster: DemoCluster): string =>
  Object.entries(cluster.members)
    .map(([id, address]) => `${id} on ${address}`)
    .join(', ');

/** A condition that the demo waits for. */
interface Stage {
  readonly what: string;
  readonly isReached: () => boolean;
}

async function reached(cluster: DemoCluster, { what, isReached }: Stage, signal: AbortSignal): Promise<void> {
  const giveUpAt = sharedNow() + timeoutMs;
  while (!isReached()) {
    if (cluster.failure !== undefined) throw new CommandFailure(1, cluster.failure);
    if (sharedNow() > giveUpAt) throw new CommandFailure(1, `timed out after ${timeoutMs} ms waiting for ${what}`);
    await pause(10, undefined, { signal });
  }
}

/** Returns a function that prints events. Only the first refused write is printed. */
function eventPrinter(say: Print): (event: DemoEvent) => void {
  let refusals = 0;
  return (event) => {
    switch (event.kind) {
      case 'ready':
        return say(`${event.node} has joined`);
      case 'leader':
        return say(`${event.leader} leads in term ${event.term}`);
      case 'lost':
        return say(`${event.node} lost ${event.lock} (token ${event.token})`);
      case 'refused':
        refusals += 1;
        if (refusals === 1) {
          const { node, lock, token, seen } = event;
          say(`a late write by ${node} to ${lock} with token ${token} was refused: ${seen} has been seen`);
        }
        return;
      case 'trouble':
        return say(`${event.node}: ${event.text}`);
      default:
        event satisfies never;
    }
  };
}
