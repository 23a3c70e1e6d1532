import type { TableEvent } from '../../commands/index.ts';
import type { Logger } from '../../platform/index.ts';

/** Logs who has ended a hold or a session of another process, because events are not stored for long. */
export function reportForce(event: TableEvent, logger: Logger): void {
  if (event.kind === 'lost' && event.by !== undefined && event.reason !== 'handed-over') {
    const { name: lock, token, by } = event;
    logger.info({ lock, token, actor: by.actor, reason: by.reason }, 'a lock was released by force');
  }
  if (event.kind === 'session-ended' && event.by !== undefined) {
    const { session, by } = event;
    logger.info({ session, actor: by.actor, reason: by.reason }, 'a session was closed by force');
  }
}
