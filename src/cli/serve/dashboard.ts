import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { tokenIn } from '../common/token-file.ts';
import { messageFor } from '../output/exit-codes.ts';
import type { ServedProcess } from './node-opener.ts';
import type { UiSettings } from './settings.ts';
import type { NodeLog } from './terminal-log.ts';

/**
 * Serves the dashboard of a node. Returns a function that ends that. Without the dashboard, the node goes on. Only a
 * terminal gets the secret, because logs are collected and read by others.
 */
export async function openDashboard(
  node: ServedProcess,
  settings: UiSettings | undefined,
  { logger, isTerminal }: { readonly logger: NodeLog; readonly isTerminal: boolean },
): Promise<() => Promise<void>> {
  if (settings === undefined) return async () => undefined;
  const { listen, tokenFile, isOwnFile, hosts, operate } = settings;
  try {
    if (isOwnFile) keepSecretIn(tokenFile);
    const token = tokenIn(tokenFile, isOwnFile ? '--ui' : '--ui-token-file');
    const { serveUi } = await import('../../dashboard/index.ts');
    const server = await serveUi(node, { listen, token, hosts, operate });
    logger.info({ url: isTerminal ? server.url : new URL('/', server.url).href, tokenFile }, 'the dashboard is open');
    return () => server.close();
  } catch (error) {
    logger.error({ reason: messageFor(error) }, 'the dashboard cannot be opened');
    return async () => undefined;
  }
}

/** Makes a secret unless the file has one, so that open pages survive a restart. A crash leaves no half of a file. */
function keepSecretIn(path: string): void {
  if (existsSync(path)) return chmodSync(path, 0o600);
  // A process of a fleet that hosts no node has no data directory yet.
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const temporary = `${path}.${randomBytes(4).toString('hex')}.new`;
  writeFileSync(temporary, `${randomBytes(32).toString('base64url')}\n`, { flag: 'wx', mode: 0o600, flush: true });
  renameSync(temporary, path);
}
