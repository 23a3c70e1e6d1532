import type { FastifyInstance } from 'fastify';
import type { HoldfastProvider } from '../../api/provider/index.ts';
import { defaultReadyTimeoutMs } from '../../defaults.ts';
import { LockError, NotReadyError } from '../../errors.ts';
import { openProvider, type ProviderOptions } from '../application/open-provider.ts';

/** How long before Fastify's `pluginTimeout` the plugin fails, so that its own error comes first. Milliseconds. */
const marginMs = 250;

/** The share of the plugin's time for `readyTimeout`, whose error says more. The rest is for opening the store. */
const readyShare = 0.9;

/**
 * Opens a node or client within the time that Fastify gives a plugin, and closes it with the application, after
 * `beforeClose`. A node that opens after the plugin has failed is closed at once.
 */
export async function startProvider(
  app: FastifyInstance,
  options: ProviderOptions,
  beforeClose: () => Promise<void>,
): Promise<HoldfastProvider> {
  const { pluginTimeout = 0 } = app.initialConfig;
  const lastMs = Math.max(pluginTimeout / 2, pluginTimeout - marginMs);
  const limitMs = Math.ceil(lastMs * readyShare);
  const isCut = limitMs > 0 && limitMs < (options.readyTimeout ?? defaultReadyTimeoutMs);
  // A Fastify without a log has a logger without a level, which would swallow the process warnings.
  const { logger = app.log.level === undefined ? undefined : app.log } = options;
  const all = { ...options, logger, ...(isCut ? { readyTimeout: limitMs } : {}) };
  const opening = openProvider(all);
  const close = (): Promise<void> =>
    opening.then(
      (provider) => beforeClose().then(() => provider.close()),
      () => undefined,
    );
  app.addHook('onClose', close);

  const advice = `Fastify gives a plugin ${pluginTimeout} ms: to wait longer, raise its option pluginTimeout`;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    if (pluginTimeout <= 0) return;
    timer = setTimeout(() => {
      reject(new NotReadyError(`Holdfast is not ready. ${advice}`));
      void close();
    }, lastMs);
  });
  const advised = opening.catch((error: unknown) => {
    if (!isCut || !(error instanceof LockError) || !error.retryable) throw error;
    throw new NotReadyError(`${error.message}. ${advice}`, { cause: error });
  });
  return await Promise.race([advised, late]).finally(() => clearTimeout(timer));
}
