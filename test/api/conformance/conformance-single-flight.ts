import { expect, it } from 'vitest';
import { freshName, fullyTyped, type Pair } from '../pair.ts';

const bothOf = ({ subject, other }: Pair) => [fullyTyped(subject), fullyTyped(other)] as const;

/** One caller computes a value for all. */
export const sharingResults = (pair: () => Pair): void => {
  it('runs the work once for concurrent callers, and again for a later one', async () => {
    const [subject, other] = bothOf(pair());
    const key = freshName();
    let finish: (() => void) | undefined;
    const first = subject.singleFlight(key, async () => {
      await new Promise<void>((resolve) => {
        finish = resolve;
      });
      return { rate: 1.08 };
    });
    await expect.poll(() => finish).toBeDefined();
    const others = [other, subject, other].map((caller) => caller.singleFlight(key, () => ({ rate: 0 })));
    await expect.poll(async () => (await other.inspect(key)).waiting).toBe(1);
    finish?.();

    expect(await first).toEqual({ ran: true, value: { rate: 1.08 } });
    expect(await Promise.all(others)).toEqual(others.map(() => ({ ran: false, value: { rate: 1.08 } })));
    expect(await other.singleFlight(key, () => 'later')).toEqual({ ran: true, value: 'later' });
  });

  it('gives a kept result to later callers', async () => {
    const [subject, other] = bothOf(pair());
    const key = freshName();
    await other.singleFlight(key, () => undefined, { keepFor: 600_000 });

    expect(await subject.singleFlight(key, () => 'again')).toEqual({ ran: false, value: undefined });
  });
};
