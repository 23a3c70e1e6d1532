import { expect, it } from 'vitest';
import { errorOf, freshName, modesOf, useHarness, whenPending } from './facade-harness.ts';

const harness = useHarness();

/** Holds a lock until it is told to stop, or loses it. */
async function holding(
  locks: ReturnType<typeof harness>['locks'],
  name: string,
  mode: 'exclusive' | 'shared',
): Promise<{ readonly request: Promise<unknown>; readonly finish: () => void }> {
  let finish: () => void = () => undefined;
  const running = new Promise<void>((resolve) => {
    finish = resolve;
  });
  let request: Promise<unknown> = Promise.resolve();
  await new Promise<void>((granted) => {
    request = locks.request(name, { mode }, async () => {
      granted();
      await running;
    });
  });
  return { request: errorOf(request), finish };
}

it.each(['exclusive', 'shared'] as const)(
  'steal takes a lock that is held %s at once, and its holder gets an AbortError',
  async (mode) => {
    const name = freshName();
    const { request, finish } = await holding(harness().elsewhere, name, mode);

    const result = await harness().locks.request(name, { steal: true }, async (lock) => {
      const within = await modesOf(harness(), name);
      return { mode: lock?.mode, held: within.held };
    });

    expect(result).toEqual({ mode: 'exclusive', held: ['exclusive'] });
    expect(await request).toMatchObject({
      name: 'AbortError',
      cause: { code: 'LOCK_LOST', reason: 'forced', by: { actor: 'web-locks', reason: 'steal' } },
    });
    finish();
  },
);

it('steal goes ahead of all waiters, which get the lock afterwards', async () => {
  const name = freshName();
  const { request, finish } = await holding(harness().locks, name, 'exclusive');
  const order: string[] = [];
  const waiting = harness().elsewhere.request(name, () => {
    order.push('waiting');
  });
  await whenPending(harness(), name, 1);

  await harness().locks.request(name, { steal: true }, () => {
    order.push('thief');
  });
  await waiting;

  expect(order).toEqual(['thief', 'waiting']);
  expect(await request).toMatchObject({ name: 'AbortError' });
  finish();
});

it('steal takes a free lock as any request does', async () => {
  const name = freshName();

  expect(await harness().locks.request(name, { steal: true }, (lock) => lock?.name)).toBe(name);
  expect((await modesOf(harness(), name)).held).toEqual([]);
});
