import { describe, expect, it, vi } from 'vitest';
import type { SessionRequest } from '../../src/commands/index.ts';
import type { ReleaseOutcome } from '../../src/session/index.ts';
import { exclusive, standby } from './standby.ts';

const reentry = {
  name: 'mine',
  parts: exclusive('mine'),
  owner: 'ann',
  reenters: true,
  waits: true,
  limitMs: undefined,
};

/** Keeps the next request of this kind from the cluster, until the returned function is called. */
function delayNext({ a }: ReturnType<typeof standby>, kind: SessionRequest['kind']) {
  const submit = a.gateway.submit.bind(a.gateway);
  let delayed: SessionRequest | undefined;
  a.gateway.submit = (request) => {
    if (delayed === undefined && request.kind === kind) delayed = request;
    else submit(request);
  };
  return () => delayed && submit(delayed);
}

describe('a session whose room is used up', () => {
  it('lets the event loop turn between a refusal and the retry of its caller', () => {
    const world = standby();
    delayNext(world, 'acquire-all');
    world.ask('late');
    const errors = world.extend(85);
    const refused = vi.fn();

    world.job.hold.extend(600_000, refused);
    expect(refused).not.toHaveBeenCalled();
    world.pass(0);

    expect(refused).toHaveBeenCalledOnce();
    expect(errors[0]).toMatchObject({ code: 'LIMIT_EXCEEDED', outcome: 'not-applied' });
  });

  it('a release that the table refuses for its limit is repeated under its number, until there is room', () => {
    const { a, ask, extend, pass, releaseLong, holders } = standby({ pinnedMax: 40 }, 5);
    const [outer, inner] = [ask('mine', reentry), ask('mine', reentry)];
    ask('long');
    extend(9);
    const outcomes: ReleaseOutcome[] = [];

    inner.hold.release((outcome) => outcomes.push(outcome));
    pass(2_500);
    const before = holders('mine');
    releaseLong();
    pass(2_500);

    const releases = a.gateway.submitted.filter(({ kind }) => kind === 'release');
    expect([before, holders('mine')]).toMatchObject([[{ entries: 2 }], [{ entries: 1 }]]);
    expect([outcomes, outer.hold.isHeld]).toEqual([[{ kind: 'released' }], true]);
    expect(releases.length).toBeGreaterThan(1);
    expect(new Set(releases.map(({ sequence }) => sequence)).size).toBe(1);
  });

  it('a cancel that the table refuses for its limit is repeated too', () => {
    const { cluster, ask, extend, pass, releaseLong } = standby({ pinnedMax: 40 }, 5);
    ask('long');
    const second = ask('long');
    extend(8);

    second.acquisition.giveUp({ kind: 'abort', reason: 'enough' });
    pass();
    const before = cluster.table.views.inspect('long')?.waiting;
    releaseLong();
    pass(2_500);

    expect([before, cluster.table.views.inspect('long')?.waiting]).toEqual([2, 0]);
  });

  describe('an acquire that later requests overtake until the table has no room', () => {
    const overtaken = (calls: number) => {
      const world = standby();
      const deliver = delayNext(world, 'acquire-all');
      const late = world.ask('late');
      world.extend(calls);
      return { ...world, deliver, late };
    };

    it.each([45, 85])('is refused after %i calls, and no copy of it is granted later (G4)', (calls) => {
      const { deliver, late, pass, holders, cluster } = overtaken(calls);

      deliver();
      pass();
      const session = holders('job')[0]?.session ?? 0;
      const stored = cluster.table.views.answerOf(session, 3);
      deliver();
      pass();

      expect([late.summary, stored, holders('late')]).toEqual(['failed:LIMIT_EXCEEDED', { kind: 'not-held' }, []]);
    });

    it.each(['arrives', 'is lost'])('gets its grant if a copy finds room in time, and the answer %s', (answer) => {
      const world = standby();
      const deliverEarlier = delayNext(world, 'extend');
      world.job.hold.extend(600_000, () => undefined);
      world.extend(20);
      const deliver = delayNext(world, 'acquire-all');
      const late = world.ask('late');
      const sequence = (world.a.gateway.submitted.at(-1)?.sequence ?? 0) + 1;
      world.extend(25);
      const deliverNoEffect = delayNext(world, 'begun');
      const deliverCopy = (): void => {
        world.a.gateway.losesAnswersTo = answer === 'is lost' ? sequence : undefined;
        deliver();
        world.pass();
        world.a.gateway.losesAnswersTo = undefined;
      };

      for (const step of [deliver, deliverEarlier, () => world.extend(1), deliverCopy, deliverNoEffect]) {
        step();
        world.pass();
      }

      expect(world.a.gateway.submitted.filter(({ kind }) => kind === 'begun')).not.toEqual([]);
      expect([late.summary, world.holders('late').length]).toEqual(['granted', 1]);
    });
  });
});

it('more releases than the table has room for wait in the process, so that a delayed one is not refused for ever', () => {
  const world = standby({ answersMax: 5, pinnedMax: 2 });
  const { ask, pass, holders } = world;
  const entries = Array.from({ length: 30 }, () => ask('mine', reentry));
  const deliver = delayNext(world, 'release');

  for (const { hold } of entries) hold.release(() => undefined);
  pass();
  deliver();
  pass(100);

  expect(holders('mine')).toEqual([]);
});

it('an acquire that is refused while releases wait for room does not wait behind them', () => {
  const world = standby({ answersMax: 5, pinnedMax: 2 });
  const { ask, pass, holders } = world;
  const entries = Array.from({ length: 30 }, () => ask('mine', reentry));
  const deliver = delayNext(world, 'acquire-all');
  const late = ask('mine', reentry);

  for (const { hold } of entries) hold.release(() => undefined);
  pass();
  deliver();
  pass(100);

  expect([late.summary, holders('mine')]).toEqual(['failed:LIMIT_EXCEEDED', []]);
});
