import { RandomStream } from '../../../src/testing/index.ts';
import { drawSickness, sicknessKinds } from '../sickness.ts';
import { SickMachines } from '../world/sick-machines.ts';
import type { FaultSchedule } from './fault-schedule.ts';

/** Makes machines sick, often that of the leader. All are healthy again after `faultsMs`. */
export function spreadSicknesses(schedule: FaultSchedule, faultsMs: number): void {
  if (!schedule.has('sicknesses')) return;
  const { fleet } = schedule;
  const { cluster, journal, options, processes } = fleet;
  const until = fleet.now + faultsMs;
  const effects = new RandomStream(options.seed, 'sick machines');
  const machines = new SickMachines(cluster, effects, {
    clocksOf: (name) => [processes.get(name), cluster.processes.get(name)].flatMap((process) => process?.clock ?? []),
    crash: (name) => schedule.kill(name, effects),
    restart: (name) => {
      if (processes.get(name)?.isAlive === false) schedule.startAfter(0, name);
    },
  });
  schedule.recur('sicknesses', 30_000, (stream) => {
    const name = (stream.chance(0.5) ? fleet.leader() : undefined) ?? stream.pick(fleet.names);
    const sickness = drawSickness(stream, stream.pick(sicknessKinds), options.timings?.electionTimeoutMs ?? 1_000);
    const ms = Math.min(stream.between(10_000, 80_000), until - fleet.now);
    if (machines.sicknessOf(name) !== undefined) return;
    journal.count('sick machines', `${name} for ${(ms / 1_000).toFixed(1)} s: ${JSON.stringify(sickness)}`);
    machines.infect(name, sickness, ms);
  });
}
