import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { HoldfastProvider } from 'holdfast';
import { adopt } from '../../processes/children.ts';
import type { CallerSettings } from '../messages.ts';
import { atOnce, newName, type Rows, timed, withNewNames } from './row.ts';

/** Each call is a new process of `holdfast`. */
export function commandRows(provider: HoldfastProvider, { root, endpoints }: CallerSettings): Rows {
  const holdfast = async (command: string, ...args: readonly string[]): Promise<string> => {
    const program = [join(root, 'dist/src/cli/main.js'), command, '--endpoints', endpoints.join(), ...args];
    const running = promisify(execFile)(process.execPath, program, { maxBuffer: 2 ** 28 });
    adopt(running.child);
    return (await running).stdout;
  };
  const hold = async (command: string, name: string, ...args: readonly string[]): Promise<void> =>
    assert.equal(await holdfast(command, name, ...args, '--', 'printenv', 'HOLDFAST_LOCK_NAME'), `${name}\n`);
  const query = async (expected: string, command: string, ...args: readonly string[]): Promise<void> =>
    assert.ok((await holdfast(command, ...args, '--json')).includes(expected), `${command} lacks ${expected}`);
  return {
    'a plain pair': withNewNames((name) => hold('lock', name)),
    'lock --shared': withNewNames((name) => hold('lock', name, '--shared')),
    'lock --semaphore': withNewNames((name) => hold('lock', name, '--semaphore', '25')),
    'lock with 5 names': withNewNames((name) => hold('lock', name, ...[1, 2, 3, 4].map((at) => `${name}/${at}`))),
    'elect --once': withNewNames((name) => hold('elect', name, '--once')),
    status: withNewNames(() => query('leader', 'status')),
    'locks NAME': async (size) => {
      await using held = await provider.acquireLock(newName());
      return await timed(() => atOnce(size, () => query(String(held.fencingToken), 'locks', held.name)));
    },
    'locks, of the whole table': withNewNames(() => query('archive/', 'locks')),
  };
}
