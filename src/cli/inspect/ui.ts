import { once } from 'node:events';
import { homePath } from '../../config/index.ts';
import { serveUi } from '../../dashboard/index.ts';
import { codeOf, isLoopback, parseAddress } from '../../platform/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { foregroundStopSignals } from '../common/stop-signals.ts';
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
  // The output of a service is a log, and an operator who has given the secret knows it.
  const isSecretShown = token === undefined || process.stdout.isTTY;
  print(`the dashboard is open at ${isSecretShown ? server.url : new URL('/', server.url).href}`);
  await Promise.race(foregroundStopSignals().map((signal) => once(process, signal)));
}
