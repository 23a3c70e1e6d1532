import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { MicroFigure, MicroSettings } from '../micro/messages.ts';
import { adopt } from '../processes/children.ts';
import { note, type Round, type Workload } from './round.ts';

/** The parts of a node, each by itself. */
export const micro: Workload = {
  name: 'micro',
  about: 'by themselves: core, lock table, codec, synced writes of the store',
  run: (round) => measureApart(round, 'micro'),
};

/** Whether a request costs more when there are more holds or waiters. */
export const scaling: Workload = {
  name: 'scaling',
  about: 'processor time for each hold or waiter, with 500 and with 5,000 of them',
  run: (round) => measureApart(round, 'scaling'),
};

/** Runs the program of this workload, which needs no deployment. */
async function measureApart(round: Round, workload: 'micro' | 'scaling'): Promise<void> {
  const { subject, settings, folder } = round;
  if (subject.root === undefined) return;
  const { root } = subject;
  const place = join(folder, `${subject.name}-${workload}-${round.round}`);
  const figures = await measured(workload, { root, folder: place, windowMs: settings.windowMs / 2 });
  for (const { value, ...metric } of figures) note(round, { workload, ...metric }, value);
}

async function measured(workload: string, settings: MicroSettings): Promise<readonly MicroFigure[]> {
  const program = fileURLToPath(new URL(`../${workload}/main.js`, import.meta.url));
  const child = fork(program, [JSON.stringify(settings)], {
    execArgv: [],
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  adopt(child);
  const figures: MicroFigure[] = [];
  child.on('message', (reported: readonly MicroFigure[]) => figures.push(...reported));
  const [code] = await once(child, 'exit');
  if (code !== 0 || figures.length === 0)
    throw new Error(`the ${workload} bench of ${settings.root} ended with ${code}`);
  return figures;
}
