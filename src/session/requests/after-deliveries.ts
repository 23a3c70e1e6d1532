import type { Gateway } from '../../gateway/index.ts';
import type { SessionDeps } from './request-session.ts';

/** A hold is handed over at this attempt even if other answers keep arriving. */
const attemptsMax = 4;

/**
 * Calls `read`, which checks a session, again and again until it has delivered no message from a thread. A delivery runs
 * listeners, which can take long, and can end what `read` has looked at before. Without a thread, `read` is called once.
 */
export function afterDeliveries<T>({ inbox }: Gateway, read: () => T): T {
  for (;;) {
    const deliveries = inbox?.deliveries;
    const result = read();
    if (inbox?.deliveries === deliveries) return result;
  }
}

/**
 * Calls `handOver` in a callback of its own, so that the caller who gets a hold runs directly afterwards. With a thread,
 * `check` comes first. If that delivers answers, their callers would run in between and could compute for long, so it
 * begins anew.
 */
export function handOverSoon(
  deps: Pick<SessionDeps, 'clock' | 'gateway'>,
  check: () => unknown,
  handOver: () => void,
  attempt = 1,
): void {
  const { clock, gateway } = deps;
  clock.soon(() => {
    const deliveries = gateway.inbox?.deliveries;
    if (deliveries !== undefined) afterDeliveries(gateway, check);
    if (gateway.inbox?.deliveries === deliveries || attempt === attemptsMax) handOver();
    else handOverSoon(deps, check, handOver, attempt + 1);
  });
}
