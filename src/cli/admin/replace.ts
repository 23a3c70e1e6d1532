import { setTimeout as pause } from 'node:timers/promises';
import { resetDataDir } from '../../host/embedded/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { CommandFailure, exitCodes, messageFor, usageFailure } from '../output/exit-codes.ts';
import { print, printJson } from '../output/output.ts';

export interface ReplaceFlags extends ClientFlags {
  readonly json?: boolean;
  /** Milliseconds until the new node must be a voter. The request is repeated during this time. */
  readonly timeout: number;
}

const askAgainMs = 250;

/** Replaces a lost node by a new one that runs with an empty data directory. */
export async function replaceNode(nodeId: string, flags: ReplaceFlags): Promise<void> {
  await using client = await connectWith(flags);
  const { members } = await client.status();
  if (!members.some(({ id }) => id === nodeId)) {
    throw usageFailure(`expected one of ${members.map(({ id }) => id).join(', ')}, got "${nodeId}"`);
  }
  const giveUpAt = performance.now() + flags.timeout;
  for (;;) {
    try {
      await within(giveUpAt - performance.now(), client.replace(nodeId));
      break;
    } catch (error) {
      // The leader may not know a node yet that was started a moment ago. A timer can fire slightly too early, so the end
      // of the time is recognised by its error as well.
      if (error instanceof CommandFailure || performance.now() >= giveUpAt) throw error;
      await pause(askAgainMs);
    }
  }
  if (flags.json === true) printJson({ replaced: nodeId });
  else print(`${nodeId} is a voter again, under a new incarnation`);
}

/** Limits only the time that the command waits. The cluster continues a replacement that it has started. */
async function within(leftMs: number, replacing: Promise<void>): Promise<void> {
  const waiting = new AbortController();
  const tooLate = pause(Math.max(askAgainMs, leftMs), undefined, { signal: waiting.signal }).then(() => {
    const text = 'the new incarnation is not a voter yet; if it was admitted, the cluster continues the replacement';
    throw new CommandFailure(exitCodes.unavailable, `${text}: see "holdfast status"`);
  });
  try {
    await Promise.race([replacing, tooLate]);
  } finally {
    waiting.abort();
  }
}

/** Resets the data directory of a stopped node, so that it starts blank and can be replaced. */
export async function wipe(dataDir: string, flags: { readonly yes?: boolean; readonly json?: boolean }): Promise<void> {
  if (flags.yes !== true) {
    throw usageFailure(
      `the node of ${dataDir} will forget its log and its votes; ` +
        'pass --yes if the cluster has a quorum without it, or if you have a backup of it for a new cluster',
    );
  }
  try {
    await resetDataDir(dataDir);
  } catch (error) {
    throw new CommandFailure(exitCodes.dataDir, messageFor(error), { cause: error });
  }
  if (flags.json === true) printJson({ wiped: dataDir });
  else print(`${dataDir} is blank; its old data is kept in its quarantine folder`);
}
