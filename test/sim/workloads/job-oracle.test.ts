import { expect, it } from 'vitest';
import { type JobEvent, violationsOfJobs } from './job-oracle.ts';

it.each<[string, JobEvent['job'], readonly JobEvent['kind'][], readonly number[]]>([
  ['K1', 'start', ['began', 'began'], [1, 2]],
  ['K2', 'end', ['began', 'returned'], [1]],
  ['K3', 'end', ['began', 'ended', 'returned', 'began'], [1, 1, 1, 2]],
  ['K4', 'end', ['began', 'began', 'ended'], [1, 2, 1]],
])('the oracle of scheduled jobs finds the event that violates %s', (rule, job, kinds, tokens) => {
  const events = kinds.map((kind, time) => ({ kind, job, time, slot: 1, token: tokens[time] }));

  expect(violationsOfJobs(events.slice(0, -1))).toEqual([]);
  expect(violationsOfJobs(events)).toEqual([expect.stringContaining(rule)]);
});
