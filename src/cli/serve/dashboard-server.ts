import type { FleetProvider } from '../../api/provider/index.ts';
import type { HoldfastNode } from '../../holdfast.ts';
import { tokenIn } from '../common/token-file.ts';
import { messageFor } from '../output/exit-codes.ts';
import type { UiSettings } from './settings.ts';
import type { NodeLog } from './terminal-log.ts';

/** Serves the dashboard of a node. Returns a function that ends that. Without the dashboard, the node goes on. */
export async function openDashboard(
  node: HoldfastNode | FleetProvider,
  settings: UiSettings | undefined,
  logger: NodeLog,
): Promise<() => Promise<void>> {
  if (settings === undefined) return async () => undefined;
  const { listen, tokenFile, operate } = settings;
  try {
    const token = tokenFile === undefined ? undefined : tokenIn(tokenFile, '--ui-token-file');
    const { serveUi } = await import('../../dashboard/index.ts');
    const server = await serveUi(node, { listen, token, operate });
    logger.info({ url: server.url }, 'the dashboard is open');
    return () => server.close();
  } catch (error) {
    logger.error({ reason: messageFor(error) }, 'the dashboard cannot be opened');
    return async () => undefined;
  }
}
