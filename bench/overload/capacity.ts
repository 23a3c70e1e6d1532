import { untilQuiet } from '../processes/quiet.ts';
import { sum } from '../statistics.ts';
import { type Warming, warmUntilSteady } from '../steadiness.ts';
import type { Subject } from '../subjects/subject.ts';
import { attempt } from '../suite.ts';
import { orderIn, turnsOf } from '../turns.ts';
import { type Cast, processesOf, saturate, withCast } from './cast.ts';
import type { OverloadPart, OverloadRun } from './settings.ts';

const turnMs = 1_000;

const metric = { part: 'capacity', point: 'closed loop', figure: 'capacity', unit: '/s' } as const;

export const capacity: OverloadPart = {
  name: metric.part,
  about: 'only the capacities, of steady subjects that take turns',
  isOnlyByName: true,
  measure: (run) => startAndMeasure(run, run.subjects, []),
};

async function startAndMeasure(
  run: OverloadRun,
  [next, ...rest]: readonly Subject[],
  started: readonly Cast[],
): Promise<void> {
  if (next === undefined) return await measure(run, started);
  run.say(`starting ${next.name}`);
  let hasStarted = false;
  const goOn = (cast: Cast): Promise<void> => {
    hasStarted = true;
    return startAndMeasure(run, rest, [...started, cast]);
  };
  const callers = { kind: 'clients', count: run.settings.clients } as const;
  await attempt(run, `${metric.part}, ${next.name}`, () => withCast(run, next, callers, goOn), next.name);
  if (!hasStarted) await startAndMeasure(run, rest, started);
}

/** After a failure, its callers are killed, and it has no further windows. */
function loadOf(run: OverloadRun, cast: Cast): Warming {
  const { name } = cast.subject;
  let [windows, hasFailed] = [0, false];
  const loadFor: Warming['loadFor'] = async (forMs) => {
    if (hasFailed) return undefined;
    windows += 1;
    const window = await attempt(run, `${metric.part}, ${name}`, () => saturate(cast, `row/${windows}`, forMs), name);
    hasFailed = window === undefined;
    if (hasFailed) await Promise.all(processesOf(cast).map((each) => each.kill()));
    await untilQuiet([...cast.deployment.serverPids, ...processesOf(cast).map(({ pid }) => pid)]);
    return window;
  };
  return { name, loadFor };
}

async function measure(run: OverloadRun, casts: readonly Cast[]): Promise<void> {
  const { rounds } = run.settings;
  const subjects = casts.map((cast) => loadOf(run, cast));
  run.say('warming up until steady');
  await warmUntilSteady(run, subjects, run.settings);
  const { turns, windowMs } = turnsOf(run.settings, turnMs);
  for (let round = 0; round < rounds; round += 1) {
    run.say(`round ${round + 1} of ${rounds}: ${metric.part}`);
    const entries = subjects.map((subject) => ({ ...subject, rates: [] as number[] }));
    for (let turn = 0; turn < turns; turn += 1) {
      for (const { loadFor, rates } of orderIn(entries, round * turns + turn)) {
        // A subject is slower at first after it has been idle during the turns of the others.
        await loadFor(windowMs);
        const window = await loadFor(windowMs);
        if (window !== undefined) rates.push(window.perSecond);
      }
    }
    for (const { name, rates } of entries.filter((entry) => entry.rates.length === turns)) {
      run.figures.add({ ...metric, subject: name, round, value: sum(rates) / turns, turns: rates });
    }
  }
}
