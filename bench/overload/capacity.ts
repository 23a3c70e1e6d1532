import { untilQuiet } from '../processes/quiet.ts';
import { sum } from '../statistics.ts';
import { warmUntilSteady } from '../steadiness.ts';
import { orderIn, turnsOf } from '../turns.ts';
import { type Cast, processesOf, saturate, withCast } from './cast.ts';
import type { OverloadPart, OverloadRun } from './settings.ts';

const turnMs = 1_000;

const metric = { part: 'capacity', point: 'closed loop', figure: 'capacity', unit: '/s' } as const;

export const capacity: OverloadPart = {
  name: metric.part,
  about: 'only the capacities, of steady subjects that take turns',
  isOnlyByName: true,
  measure: (run) => startAndMeasure(run, []),
};

async function startAndMeasure(run: OverloadRun, started: readonly Cast[]): Promise<void> {
  const next = run.subjects[started.length];
  if (next === undefined) return await measure(run, started);
  run.say(`starting ${next.name}`);
  await withCast(run, next, { kind: 'clients', count: run.settings.clients }, (cast) =>
    startAndMeasure(run, [...started, cast]),
  );
}

async function measure(run: OverloadRun, casts: readonly Cast[]): Promise<void> {
  const { rounds, steadyMs } = run.settings;
  let windows = 0;
  const subjects = casts.map((cast) => ({
    name: cast.subject.name,
    rateIn: async (forMs: number): Promise<number> => {
      windows += 1;
      const rate = await saturate(cast, `row/${windows}`, forMs);
      await untilQuiet([...cast.deployment.serverPids, ...processesOf(cast).map(({ pid }) => pid)]);
      return rate;
    },
  }));
  run.say('warming up until steady');
  await warmUntilSteady(run, subjects, steadyMs);
  const { turns, windowMs } = turnsOf(run.settings, turnMs);
  for (let round = 0; round < rounds; round += 1) {
    run.say(`round ${round + 1} of ${rounds}: ${metric.part}`);
    const entries = subjects.map((subject) => ({ ...subject, rates: [] as number[] }));
    for (let turn = 0; turn < turns; turn += 1) {
      for (const { rateIn, rates } of orderIn(entries, round * turns + turn)) rates.push(await rateIn(windowMs));
    }
    for (const { name, rates } of entries) {
      run.figures.add({ ...metric, subject: name, round, value: sum(rates) / turns, turns: rates });
    }
  }
}
