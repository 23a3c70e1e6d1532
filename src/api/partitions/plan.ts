import type { Claims } from './claims.ts';

/**
 * Who should own each partition, as a position in `workers`, which begins with the oldest. Every worker computes this from the
 * same claims. Only the balance depends on it: the lock of a partition keeps out a second owner.
 *
 * - Where the count does not divide evenly, the oldest workers get one more. So a worker that joins never raises the share
 *   of another, and one that leaves never lowers it.
 * - Free partitions go to the oldest workers first, and only then are others taken from their owners. So if a worker
 *   leaves while another joins, only the new one takes from running workers.
 * - The plan stays the same while the workers claim what it gives them, in any order.
 */
export function planOf(workers: readonly Claims[], count: number): readonly (number | undefined)[] {
  const plan = Array.from({ length: count }, (): number | undefined => undefined);
  const room = workers.map((_, at) => Math.floor(count / workers.length) + (at < count % workers.length ? 1 : 0));
  const owned = new Set(workers.flatMap(({ owns }) => owns));
  const wanted = new Set(workers.flatMap(({ wants }) => wants));
  const give = (index: number, at: number): void => {
    const left = room[at] ?? 0;
    if (plan[index] !== undefined || left === 0) return;
    plan[index] = at;
    room[at] = left - 1;
  };
  const grant = (kind: keyof Claims, isMeant: (index: number) => boolean): void => {
    for (const [at, claims] of workers.entries()) for (const index of claims[kind]) if (isMeant(index)) give(index, at);
  };
  const deal = (isMeant: (index: number) => boolean): void => {
    for (let index = 0, at = 0; index < count; index += 1) {
      while (room[at] === 0) at += 1;
      if (isMeant(index)) give(index, at);
    }
  };
  grant('owns', (index) => !wanted.has(index));
  grant('owns', () => true);
  grant('wants', (index) => !owned.has(index));
  deal((index) => !owned.has(index) && !wanted.has(index));
  grant('wants', () => true);
  deal((index) => !owned.has(index));
  deal(() => true);
  return plan;
}
