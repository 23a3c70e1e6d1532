import * as fc from 'fast-check';
import { actionsOf, oneOf, requests, weighted } from './arbitraries.ts';
import type { Delivery, Direction, Host, Request, Step } from './steps.ts';
import type { Episode, Theme } from './themes.ts';

type Steps = fc.Arbitrary<readonly Step[]>;

/** The opening of the theme, and then several episodes with a few calls between them. */
export function stepsOf(theme: Theme, ttlMs: number): Steps {
  const parts = partsOf(theme, ttlMs);
  const episodes = episodesOf(parts);
  const episode = fc.oneof(
    fc.oneof(...Object.values(episodes), episodes.race, episodes.race, episodes.calls),
    fc.oneof(...theme.favours.map((name) => episodes[name])),
  );
  const opening = theme.opening.map((step) =>
    sequence('kind' in step ? fixed(step) : parts.request(step), weighted([5, wait(20)], [1, parts.lostReport])),
  );
  return sequence(...opening, repeated(sequence(episode, parts.burst(0, 2), wait(0, 10, 30, 30, 250)), 2, 6));
}

/** Short sequences of steps. Each aims at a moment that uniformly random timing would hardly ever hit. */
function episodesOf(parts: ReturnType<typeof partsOf>): Readonly<Record<Episode, Steps>> {
  const { burst, request, special, close, long, beyondTtl, lostReport } = parts;
  const rival = request({ role: 1 });
  return {
    calls: sequence(burst(1, 3), sometimes(30, long)),
    // Up to four calls within one round trip, between which single messages get through.
    race: sequence(
      sometimes(20, deadline),
      holdBack(host, 'to', 'to', 'to', 'from', 'entries to'),
      repeated(sequence(fc.oneof(burst(1, 1), special), sometimes(20, sequence(deliver('one'), gap))), 2, 4),
      sometimes(20, sequence(long, burst(0, 1))),
      sometimes(15, jump),
      deliver('all', 'all', 'lose'),
    ),
    // A client gives up its stream, and gets the answers and notices that it has missed in another order.
    reconnection: sequence(holdBack(first, 'to'), burst(0, 1), special, burst(0, 2), wait(900), deliver('all', 'lose')),
    deadline: sequence(sometimes(50, rival), deadline, burst(2, 3), sometimes(50, long)),
    'clock jump': sequence(sometimes(60, request({ role: 0 })), jump, fc.oneof(release(0), wait(8)), burst(0, 2)),
    'lost report': sequence(release(0), wait(10), request({ role: 0 }), lostReport),
    // After a pause, the process handles an answer before the timers that are due.
    'late answer': sequence(
      sequence(holdBack(first, 'to'), special, wait(8), fixed({ kind: 'pause', host: 0 })),
      sequence(sometimes(50, rival), weighted([1, wait(1_300)], [2, beyondTtl]), resume, deliver('all')),
    ),
    // After a pause, the process makes calls before the timers that are due.
    'blocked loop': sequence(
      weighted([3, fault('pause')], [1, fault('suspend')]),
      sequence(sometimes(70, rival), burst(0, 1), weighted([1, wait(20, 1_300)], [2, beyondTtl])),
      weighted(
        [2, sequence(resume, burst(1, 2))],
        [2, sequence(fault('isolate'), resume, release(0), beyondTtl, heal)],
      ),
    ),
    outage: sequence(
      weighted([2, fault('isolate')], [1, fixed({ kind: 'split nodes' })]),
      sequence(burst(0, 1), weighted([1, long], [1, loss]), burst(0, 1), sometimes(15, close), heal),
      sometimes(60, sequence(fixed({ kind: 'wait for', event: 'answer' }), release(1))),
    ),
    crash: sequence(burst(0, 2), fault('kill'), burst(0, 2), sometimes(50, long), restart),
    'lagging follower': sequence(
      holdBack(oneOf<Host>(0, 'follower', 'other follower'), 'entries to'),
      sometimes(60, holdBack(first, 'to')),
      sequence(special, burst(1, 2), wait(900), deliver('all but entries'), beyondTtl, deliver('all')),
    ),
    closing: sequence(
      sometimes(30, deadline),
      burst(0, 1),
      close,
      burst(0, 2),
      long,
      sometimes(40, beyondTtl),
      restart,
    ),
    finishing: finishingOf(parts),
  };
}

/** Work takes a second lock in a grace period. Then the process closes without waiting for its release. */
function finishingOf({ request, burst, special }: ReturnType<typeof partsOf>): Steps {
  return sequence(
    sequence(request({ role: 0, owner: 'ann', way: 'acquire', target: 'one permit' }), wait(20)),
    sequence(burst(0, 1), fixed({ kind: 'close', role: 0, gracePeriod: 6_000 })),
    sequence(request({ role: 0, owner: 'ann', target: 'y' }), wait(20)),
    sequence(sometimes(40, holdBack(first, 'to', 'from')), sometimes(50, special)),
    sequence(repeated(release(0), 1, 3), gap, fixed({ kind: 'close', role: 0, gracePeriod: 0 })),
    sequence(wait(10, 900), deliver('all', 'lose'), wait(1_100), restart),
  );
}

function partsOf(theme: Theme, ttlMs: number) {
  const anyRequest = requests(theme);
  const request = (given: Partial<Request>): Steps => anyRequest.map((step) => [{ ...step, ...given }]);
  const kinds = ['release', 'release', 'release', 'release', 'abort', ...theme.actions] as const;
  const action = weighted([2, request({})], [3, single(fc.oneof(...kinds.map((kind) => actionsOf(kind, theme))))]);
  const special = sequence(single(fc.oneof(anyRequest, ...theme.actions.map((kind) => actionsOf(kind, theme)))), gap);
  const beyondTtl = wait(ttlMs + 300);
  // After 900 ms a client has given up a silent stream, and after 1,300 ms the leader has ended a hold with `maxHold`.
  const long = weighted([4, wait(900, 1_300)], [1, beyondTtl], [2, loss]);
  const grant = fixed({ kind: 'wait for', event: 'grant' });
  return {
    request,
    beyondTtl,
    long,
    /** One of the actions that the theme is about. */
    special,
    burst: (min: number, max: number): Steps => repeated(sequence(action, gap), min, max),
    close: single(actionsOf('close', theme)),
    /** What a process sends at the moment of a grant is lost, and its next request overtakes the repetition. */
    lostReport: sequence(grant, fault('isolate'), wait(3), heal, special, sometimes(50, long)),
  };
}

const sequence = (...parts: readonly Steps[]): Steps => fc.tuple(...parts).map((lists) => lists.flat());

const repeated = (part: Steps, minLength: number, maxLength: number): Steps =>
  fc.array(part, { minLength, maxLength, size: 'max' }).map((lists) => lists.flat());

const single = (step: fc.Arbitrary<Step>): Steps => step.map((one) => [one]);

const fixed = (...steps: readonly Step[]): Steps => fc.constant(steps);

const sometimes = (percent: number, part: Steps): Steps => weighted([percent, part], [100 - percent, fixed()]);

const wait = (...times: readonly number[]): Steps => oneOf(...times).map((ms) => [{ kind: 'wait', ms }]);

const release = (role: 0 | 1): Steps => fixed({ kind: 'release', role, pick: 0 });

const fault = (kind: 'isolate' | 'pause' | 'suspend' | 'kill'): Steps => host.map((at) => [{ kind, host: at }]);

const holdBack = (hosts: fc.Arbitrary<Host>, ...directions: readonly Direction[]): Steps =>
  single(fc.record({ kind: oneOf('hold back'), host: hosts, direction: oneOf(...directions) }));

const deliver = (...deliveries: readonly Delivery[]): Steps =>
  oneOf(...deliveries).map((what) => [{ kind: 'deliver', what }]);

const first = oneOf<Host>(0);
const host = oneOf<Host>(0, 0, 0, 0, 0, 0, 0, 1, 'leader', 'follower');
/** With a network delay of 1 ms, a round trip takes 2 to 6 ms. */
const gap = weighted([2, fixed()], [5, wait(0, 1, 2, 3, 8, 8, 15)]);
const loss = fixed({ kind: 'wait for', event: 'loss' });
const deadline: Steps = oneOf(1, 2, 3, 5, 20).map((ms) => [{ kind: 'approach deadline', ms }]);
const jump = single(fc.record({ kind: oneOf('jump clock'), host, ms: oneOf(700, 5_000, 5_000, -3_333) }));
const heal = fixed({ kind: 'heal' });
const resume = fixed({ kind: 'resume' });
const restart = fixed({ kind: 'restart' });
