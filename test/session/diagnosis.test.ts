import { describe, expect, it } from 'vitest';
import type { Failure } from '../../src/gateway/index.ts';
import { diagnose, type Evidence } from '../../src/session/losses/diagnosis.ts';

const quiet: Evidence = {
  ttlMs: 10_000,
  silence: { from: 0, to: 9_000 },
  acknowledgedAt: 2,
  loopStalls: [],
  thread: undefined,
  suspendedMs: 0,
  samples: [],
};

const leaderless: Failure = {
  code: 'NOT_READY',
  kind: 'leaderless',
  text: 'node a is a candidate and knows no leader',
};
const unreachable: Failure = {
  code: 'CONNECTION',
  kind: 'unreachable',
  text: 'no node that serves could be reached (a:1: no answer yet)',
};
const silent: Failure = { code: 'CONNECTION', kind: 'silent', text: 'a:1 does not answer' };

const seen = (outage: Failure, ...times: number[]): Evidence['samples'] => times.map((at) => ({ at, outage }));

describe('the diagnosis of a loss', () => {
  it.each<[string, Partial<Evidence>, string]>([
    ['nothing was measured', {}, 'timers were on time; no outage was reported'],
    ['an outage was seen only once', { samples: seen(leaderless, 9_000) }, leaderless.text],
    ['only one node was silent', { samples: seen(silent, 7_000, 8_000, 9_000) }, silent.text],
    [
      'a short stall may have caused the outage',
      { loopStalls: [{ from: 2_000, to: 4_000 }], samples: seen(leaderless, 5_000, 9_000) },
      `timers were late by 2000 ms; ${leaderless.text}`,
    ],
    [
      'slow answers may have ended the connection',
      { acknowledgedAt: 4_000, samples: seen(unreachable, 8_000, 9_000) },
      'its answer took 4000 ms',
    ],
    [
      'an answer may have waited for the event loop',
      { acknowledgedAt: 3_500, loopStalls: [{ from: 2_600, to: 3_500 }] },
      'timers were late by 900 ms',
    ],
  ])('only lists observations if %s', (_, evidence, observed) => {
    expect(diagnose({ ...quiet, ...evidence })).toEqual({ kind: 'unclear', text: expect.stringContaining(observed) });
  });

  it.each([
    [undefined, 'sealed on a single node, or join'],
    [20_000, 'set founded'],
  ])('names another cluster and the setting against it, and no longer TTL (fleet TTL %s)', (fleetTtlMs, setting) => {
    const refused: Failure = { code: 'WRONG_CLUSTER', text: 'node a belongs to cluster 2, not to 1' };
    const samples = [...seen(unreachable, 4_000, 6_000), ...seen(refused, 9_000)];

    const { kind, text } = diagnose({ ...quiet, fleetTtlMs, samples });

    expect(kind).toBe('other-cluster');
    expect(text).toContain(setting);
    expect(text).not.toContain('sessionTtl');
  });

  it.each([
    [['blank'], true],
    [['blank', 'refused', 'refused'], true],
    [['blank', 'blank', 'leaderless'], true],
    [['blank', 'leaderless', 'leaderless'], false],
    [['refused'], false],
  ] as const)(
    'with the endpoints %j, whether it names a blank node and advises no longer TTL is %s',
    (kinds, isNamed) => {
      const endpoints = kinds.map((kind, at) => ({ endpoint: `a:${at}`, kind, text: '' }));
      const samples = [...seen(unreachable, 4_000, 6_000), ...seen({ code: 'NOT_READY', text: '', endpoints }, 9_000)];

      const { kind, text } = diagnose({ ...quiet, samples });

      expect([kind === 'blank', !text.includes('sessionTtl')]).toEqual([isNamed, isNamed]);
    },
  );

  it.each<[string, Partial<Evidence>]>([
    ['no measurement', {}],
    ['a suspend', { suspendedMs: 9_000 }],
    ['a block', { loopStalls: [quiet.silence] }],
    ['a paused thread', { thread: { stalls: [quiet.silence], blockMsMax: 0 } }],
    ['late answers', { acknowledgedAt: 4_000 }],
    ['no leader', { samples: seen(leaderless, 7_000, 8_000) }],
    ['no node', { samples: seen(unreachable, 7_000, 8_000) }],
  ])('advises a longer TTL after %s only if the fleet allows one', (_, evidence) => {
    expect(diagnose({ ...quiet, ...evidence, fleetTtlMs: 20_000 }).text).toContain('sessionTtl');
    expect(diagnose({ ...quiet, ...evidence, fleetTtlMs: 10_000 }).text).not.toContain('sessionTtl');
  });

  it('points the guest of a shared node to its host, and not to the network', () => {
    const outage = { ...unreachable, endpoints: [{ endpoint: 'unix:/data/.socket-1', text: 'no answer yet' }] };

    const { text } = diagnose({ ...quiet, samples: seen(outage, 7_000, 8_000) });

    expect(text).toMatch(/the process that hosts the shared node.*thread: true/);
    expect(text).not.toContain('network');
  });

  it('mentions an outage from before a block, but none from after it', () => {
    const samples = [...seen(silent, 4_000), ...seen(leaderless, 9_000)];

    const { text } = diagnose({ ...quiet, samples, loopStalls: [{ from: 5_000, to: 9_000 }] });

    expect(text).toContain(`for at least 4000 ms, and before that: ${silent.text}. `);
  });

  it.each<[string, Partial<Evidence>]>([
    ['began at the deadline', { loopStalls: [{ from: 8_900, to: 60_000 }] }],
    [
      'was within maxEventLoopBlock until the deadline',
      { loopStalls: [{ from: 0, to: 60_000 }], thread: { stalls: [], blockMsMax: 20_000 } },
    ],
  ])('blames the outage, and not a block that %s', (_, evidence) => {
    expect(diagnose({ ...quiet, ...evidence, samples: seen(unreachable, 7_000, 8_000) }).kind).toBe('unreachable');
  });
});
