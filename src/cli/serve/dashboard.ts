import { randomBytes } from 'node:crypto';
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { WatchedProvider } from '../../dashboard/index.ts';
import { messageOf } from '../../platform/index.ts';
import { tokenIn } from '../common/token-file.ts';
import { messageFor, usageFailure } from '../output/exit-codes.ts';
import type { UiSettings } from './settings.ts';
import type { NodeLog } from './terminal-log.ts';

/**
 * Serves the dashboard of a node. Returns a function that ends that. Without the dashboard, the node goes on. Only a
 * terminal gets the secret, because logs are collected and read by others.
 */
export async function openDashboard(
  node: WatchedProvider,
  settings: UiSettings | undefined,
  { logger, isTerminal }: { readonly logger: NodeLog; readonly isTerminal: boolean },
): Promise<() => Promise<void>> {
  if (settings === undefined) return async () => undefined;
  const { listen, tokenFile, isOwnFile, hosts, operate } = settings;
  try {
    // An open page sends its secret to whoever has the port of a stopped dashboard, so no secret is used twice.
    const token = isOwnFile ? randomBytes(32).toString('base64url') : tokenIn(tokenFile, '--ui-token-file');
    const { serveUi } = await import('../../dashboard/index.ts');
    const server = await serveUi(node, { listen, token, hosts, operate });
    try {
      // Not earlier: a second start that fails to get the port must not replace the secret of the first.
      if (isOwnFile) writeSecret(tokenFile, token);
    } catch (error) {
      await server.close();
      throw usageFailure(`cannot write its secret: ${messageOf(error)}. Give it one with --ui-token-file`);
    }
    logger.info({ url: isTerminal ? server.url : new URL('/', server.url).href, tokenFile }, 'the dashboard is open');
    return () => server.close();
  } catch (error) {
    logger.error({ reason: messageFor(error) }, 'the dashboard cannot be opened');
    return async () => undefined;
  }
}

/** Replaces the file by one that only this user can read. A crash leaves no half of a file. */
function writeSecret(path: string, secret: string): void {
  // A process of a fleet that hosts no node has no data directory yet.
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const temporary = `${path}.${randomBytes(4).toString('hex')}.new`;
  try {
    writeFileSync(temporary, `${secret}\n`, { flag: 'wx', mode: 0o600, flush: true });
    renameSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
}
