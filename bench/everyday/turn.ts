import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { cpuUsByThread, familyOf, residentMiBOf } from '../processes/cost.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import { sum } from '../statistics.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import type { Part, Run } from '../suite.ts';
import { warmUp } from '../warm-up.ts';
import type { Settings } from './settings.ts';

interface EverydayPart extends Part {
  readonly appliesTo: (subject: Subject) => boolean;
  measure(stage: Stage): Promise<void>;
}

/** One part for one subject in one round. */
interface Turn {
  readonly part: EverydayPart;
  readonly subject: Subject;
  readonly round: number;
  readonly settings: Settings;
}

interface Stage extends Turn {
  readonly deployment: Deployment;
  readonly note: (point: string, figure: string, unit: string, value: number) => void;
}

const ages = ['new', 'warm'] as const;

type Age = (typeof ages)[number];

export const parts: readonly EverydayPart[] = [
  {
    name: 'client',
    about: 'pairs of a client, then idle CPU time and memory of the servers, and a restart',
    appliesTo: () => true,
    measure: async (stage) => {
      const caller = await stage.deployment.at(stage.subject.places.includes('remote') ? 'remote' : 'leader');
      for (const age of ages) {
        await measurePairs(stage, caller, age);
        await measureIdle(stage, age);
      }
      await measureClientStart(stage);
      await measureRestart(stage);
    },
  },
  {
    name: 'embedded',
    about: 'pairs in the process of a follower of Holdfast',
    appliesTo: ({ root }) => root !== undefined,
    measure: async (stage) => {
      const caller = await stage.deployment.at('follower');
      for (const age of ages) await measurePairs(stage, caller, age);
    },
  },
];

/** Each turn starts its own processes, because the calls of an earlier one would have warmed them up. */
export async function measureTurn(run: Run, turn: Turn): Promise<void> {
  const { part, subject, round } = turn;
  const note: Stage['note'] = (point, figure, unit, value) =>
    run.figures.add({ subject: subject.name, part: part.name, point, figure, unit, round, value });
  const folder = await mkdtemp(join(run.folder, `${subject.name}-`));
  const deployment = await subject.start(folder);
  try {
    await part.measure({ ...turn, deployment, note });
  } finally {
    await deployment.close();
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function measurePairs({ settings, note }: Stage, caller: LoadProcess, age: Age): Promise<void> {
  const { pairs, rate, warmPairs, settleMs } = settings;
  if (age === 'warm') await warmUp({ generators: [caller] }, warmPairs, 5_000);
  await pause(settleMs);
  const gapMs = 1_000 / rate;
  const { p50, max } = await caller.ask('pace', { name: 'everyday', pairs, gapMs }, 2 * pairs * gapMs);
  note(age, 'pair p50', 'ms', p50);
  note(age, 'slowest pair', 'ms', max);
}

async function measureIdle({ deployment, settings, note }: Stage, age: Age): Promise<void> {
  const pids = deployment.serverPids.flatMap(familyOf);
  note(age, 'resident memory of all servers', 'MiB', sum(pids.map(residentMiBOf)));
  const [before, fromMs] = [cpuUsByThread(pids), nowMs()];
  await pause(settings.idleMs);
  const usedUs = sum([...cpuUsByThread(pids)].map(([thread, us]) => us - (before.get(thread) ?? 0)));
  note(age, 'idle CPU of all servers', 'ms/s', usedUs / (nowMs() - fromMs));
}

async function measureClientStart({ deployment, note }: Stage): Promise<void> {
  const fromMs = nowMs();
  const client = await deployment.contender(0);
  const { grantedAtMs } = await client.ask('take', { name: 'started' });
  note('start of a client', 'first lock', 'ms', grantedAtMs - fromMs);
  await client.kill();
}

async function measureRestart({ deployment, note }: Stage): Promise<void> {
  if ((await deployment.killLeader()) === undefined) return;
  const killed = deployment.three.findIndex(({ isAlive }) => !isAlive);
  // The election is not part of the restart.
  await deployment.at('leader');
  const fromMs = nowMs();
  await deployment.restartKilled();
  const restarted = deployment.three[killed];
  if (restarted === undefined) throw new Error('no process was restarted');
  const { grantedAtMs } = await restarted.ask('take', { name: 'restarted' });
  note('restart of a server', 'first lock', 'ms', grantedAtMs - fromMs);
}
