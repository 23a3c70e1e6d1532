import { describe, expect, it } from 'vitest';
import { answers } from '../../src/commands/index.ts';
import { exclusive, standby } from './standby.ts';

const by = { actor: 'ann', reason: '' };
const sticky = { options: { sticky: true, secret: 'a'.repeat(32) } } as const;

describe('a wait', () => {
  it('pins only a few answers, and its process keeps one session', () => {
    const { ask, extend, answers, sessions } = standby();
    ask('long');

    const errors = extend(100);
    const other = ask('other');

    expect([errors, other.summary, sessions()]).toEqual([[], 'granted', 1]);
    expect(answers()).toBeLessThan(8);
  });

  it('costs no further request if it is short, and only one if it is long', () => {
    const { a, ask, extend } = standby();
    const confirms = () => a.gateway.submitted.filter(({ kind }) => kind === 'confirm').length;
    ask('long');

    const counts = [3, 50].map((calls) => extend(calls) && confirms());

    expect(counts).toEqual([0, 1]);
  });

  it('leaves no answer behind, however many end after the mark has passed them', () => {
    const { ask, extend, answers } = standby();
    ask('long');

    for (let round = 0; round < 30; round += 1) {
      const waiting = ask('long');
      extend(5);
      waiting.acquisition.giveUp({ kind: 'abort', reason: 'enough' });
    }

    expect(answers()).toBeLessThan(12);
  });

  describe.each(['before', 'after'])('that ends unnoticed just %s the mark passes it', (when) => {
    const missed = (more: object, end: (world: ReturnType<typeof standby>) => void, name = 'long') => {
      const world = standby();
      if (name !== 'long') world.ask(name, more);
      const waiting = world.ask(name, more);
      const sequence = world.lastAcquire();
      world.a.gateway.losesAnswersTo = sequence;
      if (when === 'before') end(world);
      world.extend(10);
      expect(world.mark()).toBeGreaterThan(sequence);
      if (when === 'after') end(world);
      expect(waiting.summary).toBe('open');
      return { ...world, waiting, sequence };
    };

    it.each([{}, sticky])('gives its caller the hold: %o', (more) => {
      const { waiting, sequence, repeat, holders } = missed(more, (world) => world.releaseLong());

      repeat(sequence);

      expect(holders('long')).toMatchObject([{ token: waiting.hold.token }]);
      expect(waiting.hold.isHeld).toBe(true);
    });

    it.each([{}, sticky])('leaves nothing held if it is cancelled: %o', (more) => {
      const { waiting, pass, holders } = missed(more, (world) => world.releaseLong());

      waiting.acquisition.giveUp({ kind: 'abort', reason: 'enough' });
      pass();

      expect([waiting.summary, holders('long')]).toEqual(['given-up:abort:applied', []]);
    });

    it('tells its caller of a refusal', () => {
      const permits = { parts: [{ name: 'pool', mode: 'S', permits: 2, limit: 2 }] };
      const lower = { kind: 'limit', name: 'pool', limit: 1 } as const;
      const { waiting, sequence, repeat } = missed(permits, (world) => world.operate(lower), 'pool');

      repeat(sequence);

      expect(waiting.summary).toBe('failed:SEMAPHORE_LIMIT');
    });

    it('does not give its caller a hold whose revocation came many calls before the grant', () => {
      const { waiting, sequence, repeat, extend } = missed({}, (world) => {
        world.releaseLong();
        world.operate({ kind: 'force-release', name: 'long', token: undefined, ...by });
      });
      extend(10);

      repeat(sequence);

      expect(waiting.hold.loss).toMatchObject({ reason: 'forced' });
    });
  });

  it('is not passed by another request while the confirm is on its way', () => {
    const { a, ask, extend, releaseLong, lastAcquire, repeat } = standby();
    const waiting = ask('long');
    const sequence = lastAcquire();
    a.gateway.losesAnswersTo = sequence;
    releaseLong();
    const submit = a.gateway.submit.bind(a.gateway);
    a.gateway.submit = (request) => void (request.kind === 'confirm' || submit(request));

    extend(10);
    repeat(sequence);

    expect(waiting.summary).toBe('granted');
  });

  it('gets its grant although the refusal of an earlier copy arrives after the mark has passed it', () => {
    const { a, ask, extend, releaseLong, lastAcquire, pass, job } = standby();
    const waiting = ask('long');
    const sequence = lastAcquire();
    extend(10);
    a.gateway.losesAnswersTo = sequence;
    releaseLong();
    a.gateway.losesAnswersTo = undefined;

    Object(job.hold).grant.session.listener.answered(sequence, answers.noRoom(40));
    pass();

    expect(waiting.summary).toBe('granted');
  });

  it('is passed only up to a request that has no answer yet', () => {
    const { a, ask, extend, repeat } = standby();
    ask('long');
    const sequence = (a.gateway.submitted.at(-1)?.sequence ?? 0) + 1;
    a.gateway.losesAnswersTo = sequence;
    const unanswered = ask('free');

    extend(10);
    repeat(sequence);

    expect(unanswered.summary).toBe('granted');
  });

  it('keeps no ended hold of its process in memory, not even one of its own lock', () => {
    const { ask, extend, operate, job } = standby();
    ask('long');
    extend(10);

    for (let round = 0; round < 10; round += 1) {
      ask('mine', { parts: exclusive('mine'), owner: 'ann', reenters: true }).hold.release(() => undefined);
      ask('long', { parts: undefined, steals: by });
      operate({ kind: 'steal', name: 'long', mode: 'X', ...by });
    }
    extend(2);

    expect(Object(job.hold).grant.session.grants.all).toHaveLength(1);
  });
});
