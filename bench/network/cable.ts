import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { adopt } from '../processes/children.ts';

const source = fileURLToPath(new URL('delay.c', import.meta.url));

/**
 * Creates the network devices `near` and `far`. A frame that is sent through one arrives at the other after `delayMs`.
 * Returns the id of the process that carries the frames. If that ends, this process fails too.
 */
export async function startCable(delayMs: number, folder: string): Promise<number> {
  const program = join(folder, 'delay');
  await promisify(execFile)('cc', ['-o', program, source]);
  const cable = spawn(program, ['near', 'far', `${delayMs}`], { stdio: ['ignore', 'pipe', 'inherit'] });
  adopt(cable);
  cable.once('exit', () => process.exit(1));
  await once(cable.stdout, 'data');
  return cable.pid ?? 0;
}
