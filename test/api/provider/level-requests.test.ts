import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { Administration } from '../../../src/api/provider/administration.ts';
import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { NodeClock, VirtualTime } from '../../../src/testing/index.ts';

describe('a request for a level at a node that stays busy', () => {
  function askBusyNode() {
    const time = new VirtualTime();
    const clock = new NodeClock(time);
    const askedAt: number[] = [];
    const administer = (_: unknown, done: (outcome: AdminOutcome) => void): void => {
      askedAt.push(clock.now());
      done({ ok: false, failure: { code: 'OVERLOADED', text: 'busy' } });
    };
    const call = new AbortController();
    const never = () => new Promise<never>(() => {});
    const gateway = { administer } as never;
    const requests = new Administration({ gateway, clock, ended: call.signal, nextRoute: never, newId: () => '' });
    const ended = requests.needLevel(6).catch((error: unknown) => error);
    const pass = async (ms: number): Promise<void> => {
      for (let left = ms; left > 0; left -= 100) {
        await setImmediate();
        time.advance(100);
      }
    };
    return { askedAt, call, ended, pass };
  }

  it('is refused after ten seconds', async () => {
    const { askedAt, ended, pass } = askBusyNode();

    await pass(11_000);

    expect(await ended).toMatchObject({ code: 'OVERLOADED', outcome: 'not-applied' });
    expect((askedAt.at(-1) ?? 0) - (askedAt[0] ?? 0)).toBeCloseTo(10_000);
  });

  it('is not repeated after its call has ended', async () => {
    const { askedAt, call, pass } = askBusyNode();
    await pass(300);
    await setImmediate();

    call.abort();
    await pass(1_000);

    expect(askedAt).toHaveLength(4);
  });
});
