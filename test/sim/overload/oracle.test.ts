import { expect, it } from 'vitest';
import { type Hold, OverloadOracle } from './oracle.ts';

function setUp() {
  const time = { now: 0 };
  const [rules, counts]: [string[], string[]] = [[], []];
  const oracle = new OverloadOracle({
    time,
    journal: { violate: (rule) => void rules.push(rule) },
    count: (event) => void counts.push(event),
  });
  return { oracle, time, rules, counts };
}

const holdOf = (token: number, share = 1, isHeld = true): Hold => ({
  host: `p${token}`,
  token,
  claims: [{ name: 'lock', share }],
  isHeld: () => isHeld,
});

const call = { id: 'call', host: 'p1' };
const timedOut = { code: 'TIMEOUT', outcome: 'not-applied', message: 'too late' } as const;

/** Judges a calm from 1 s to 3 s, with ten attempts in each second from 0 s on, and grants of the popular lock. */
function judge(successes: readonly number[], usedGrants: number) {
  const { oracle, time, rules, counts } = setUp();
  for (const [second, count] of successes.entries()) {
    time.now = 1_000 * second;
    for (const succeeded of Array.from({ length: 10 }, () => oracle.attempted()).slice(0, count)) succeeded();
  }
  time.now = 1_500;
  for (let token = 1; token <= 3; token += 1) {
    oracle.grantedPopular(token);
    if (token <= usedGrants) oracle.received(holdOf(token))();
  }
  oracle.judge({ after: 'a stall', from: 1_000, to: 3_000 });
  return { rules, counts };
}

it('half of the attempts in a calm must succeed, and none outside it', () => {
  expect(judge([0, 2, 8, 0], 3).rules).toEqual([]);
  expect(judge([10, 2, 7, 10], 3).rules).toEqual(['R1']);
});

it('a calm without attempts does not pass', () => {
  const { oracle, rules } = setUp();

  oracle.judge({ after: 'a stall', from: 0, to: 1_000 });

  expect(rules).toEqual(['R1']);
});

it('weak seconds and unused grants of the popular lock are only counted', () => {
  expect(judge([10, 9, 8], 1)).toEqual({
    rules: [],
    counts: [
      'calm seconds with at least 90 % successes',
      'calm seconds with below 90 % successes',
      'calm grants of the popular lock that reach a caller',
      'calm grants of the popular lock that reach nobody',
      'calm grants of the popular lock that reach nobody',
    ],
  });
});

it('holds conflict beyond a whole lock, unless they were released or lost, or their process has died', () => {
  const { oracle, rules } = setUp();
  oracle.received(holdOf(1))();
  oracle.received(holdOf(2, 1, false));
  oracle.received(holdOf(3));
  oracle.died('p3');
  oracle.received(holdOf(4, 0.5));
  oracle.received(holdOf(5, 0.5));
  expect(rules).toEqual([]);

  oracle.received(holdOf(6, 0.5));

  expect(rules).toEqual(['R4']);
});

it.each([
  ['not-applied', 'before', ['R5']],
  ['not-applied', 'after', ['R5']],
  ['unknown', 'after', []],
] as const)('the outcome %s with an effect %s it violates %j', (outcome, when, violated) => {
  const { oracle, rules } = setUp();
  oracle.began(call);

  if (when === 'before') oracle.tookEffect(call.id);
  oracle.rejected(call, { ...timedOut, outcome });
  if (when === 'after') oracle.tookEffect(call.id);

  expect(rules).toEqual(violated);
});

it.each([
  ['released', ['R6']],
  ['lost', []],
])('a fenced write whose guard was %s violates %j', (end, violated) => {
  const { oracle, rules } = setUp();
  const write = { ...call, guard: 7 };
  oracle.began(write);

  oracle.released(end === 'released' ? 7 : 8);
  oracle.rejected(write, { ...timedOut, code: 'FENCED' });

  expect(rules).toEqual(violated);
});

it.each([
  [999, ['R7']],
  [1_000, []],
])('a timeout of a second that ends after %i ms violates %j', (ms, violated) => {
  const { oracle, time, rules } = setUp();
  const timed = { ...call, timeoutMs: 1_000 };
  time.now = 5_000;
  oracle.began(timed);

  time.now += ms;
  oracle.rejected(timed, timedOut);

  expect(rules).toEqual(violated);
});

it('a call is open until it ends or its process dies', () => {
  const { oracle } = setUp();
  for (const each of [call, { id: 'orphan', host: 'p2' }, { id: 'stuck', host: 'p1' }]) oracle.began(each);

  oracle.ended(call);
  oracle.died('p2');

  expect(oracle.openCalls).toEqual(['stuck of p1']);
});

it('a grant has beaten a withdrawal only if it has crossed a cancel and reached its caller, in either order', () => {
  const { oracle, counts } = setUp();

  for (const token of [1, 2]) oracle.crossed(token);
  for (const token of [2, 3, 4]) oracle.received(holdOf(token))();
  for (const token of [3, 3]) oracle.crossed(token);

  expect(counts).toEqual(['grants that beat a withdrawal', 'grants that beat a withdrawal']);
});

it('a call counts as unsent only if its error says so', () => {
  const { oracle, counts } = setUp();

  for (const message of ['too late', 'it never left this process']) {
    oracle.began(call);
    oracle.rejected(call, { ...timedOut, message });
  }

  expect(counts.filter((event) => event === 'calls that ended unsent')).toHaveLength(1);
});
