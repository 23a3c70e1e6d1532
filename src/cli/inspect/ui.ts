import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { homePath } from '../../config/index.ts';
import { serveUi } from '../../dashboard/index.ts';
import { codeOf, isLoopback, messageOf, parseAddress } from '../../platform/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { onStopSignal } from '../common/stop-signals.ts';
import { tokenIn } from '../common/token-file.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { print } from '../output/output.ts';
import { AnyNode } from './any-node.ts';
import { bestInformed } from './best-informed.ts';

export interface UiFlags extends ClientFlags {
  readonly listen: string;
  readonly uiTokenFile?: string;
  readonly operate?: boolean;
}

/** Serves the dashboard through clients, for a cluster whose nodes run without `--ui`. Ends at a signal. */
export async function showUi(flags: UiFlags): Promise<void> {
  const { listen, uiTokenFile, operate } = flags;
  if (!isLoopback(parseAddress(listen.toLowerCase(), 'lenient').address?.host ?? '')) {
    throw usageFailure('--listen: expected a loopback address and a port');
  }
  const token = uiTokenFile === undefined ? undefined : tokenIn(homePath(uiTokenFile), '--ui-token-file');
  await using anyNode = await AnyNode.connect(flags);
  await using majority = await connectWith(flags, { waitForLeader: false });
  const serving = serveUi(bestInformed(majority, anyNode), { listen, token, operate });
  await using server = await serving.catch((error: unknown) => {
    throw codeOf(error) === 'INVALID_ARGUMENT'
      ? usageFailure('--ui-token-file: expected 16 to 256 printable ASCII characters, without spaces')
      : error;
  });
  // Without a listener, a signal would end the process at once, and leave the file with the link.
  const signalled = Promise.withResolvers();
  using _listening = onStopSignal(signalled.resolve);
  using removals = new DisposableStack();
  // Output that goes to no terminal is often a log, which others read.
  if (process.stdout.isTTY) print(`the dashboard is open at ${server.url}`);
  else if (token !== undefined) print(`the dashboard is open at ${new URL('/', server.url).href}`);
  else print(`the dashboard is open, and its link is in ${writeLink(server.url, removals)}`);
  await signalled.promise;
}

/** Writes the link into a temporary file that only this user can read, and returns its path. */
function writeLink(url: string, removals: DisposableStack): string {
  try {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-ui-'));
    removals.defer(() => rmSync(folder, { recursive: true, force: true }));
    const path = join(folder, 'link');
    writeFileSync(path, `${url}\n`, { mode: 0o600 });
    return path;
  } catch (error) {
    throw usageFailure(
      `there is no terminal to show the link on, and no file can be written for it: ${messageOf(error)}. Give the dashboard a secret with --ui-token-file`,
    );
  }
}
