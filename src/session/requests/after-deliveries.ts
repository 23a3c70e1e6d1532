import type { Gateway } from '../../gateway/index.ts';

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
