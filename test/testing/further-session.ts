import { vi } from 'vitest';
import type { LockProvider } from '../../src/index.ts';
import { SessionTurnover } from '../../src/session/session-turnover.ts';

/** Lets the later calls of a provider use another session, as when its present one is almost full. */
export async function changeSession(provider: LockProvider): Promise<void> {
  const hasRoom = vi.spyOn(SessionTurnover.prototype, 'hasRoom').mockReturnValue(false);
  const acquired = provider.acquireLock('opens-a-further-session');
  hasRoom.mockRestore();
  await (await acquired).release();
}
