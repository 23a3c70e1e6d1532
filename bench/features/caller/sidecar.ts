import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../clock.ts';
import { adopt } from '../../processes/children.ts';
import type { CallerSettings } from '../messages.ts';
import { send } from './http.ts';
import { atOnce, newName, type Rows, timed, withNewNames, withOneName } from './row.ts';

/** Starts `holdfast sidecar`, and calls it through its socket. */
export async function sidecarRows({ root, folder, endpoints }: CallerSettings): Promise<Rows> {
  const socketPath = join(folder, 'sidecar.sock');
  const args = [join(root, 'dist/src/cli/main.js'), 'sidecar', '--socket', socketPath, '--endpoints', endpoints.join()];
  adopt(spawn(process.execPath, args, { stdio: 'ignore' }));
  await until('the socket of the sidecar', () => existsSync(socketPath));

  const post = (path: string, status: number, body?: object): Promise<string> =>
    send({ socketPath, method: 'POST', path }, status, JSON.stringify(body));
  /** Returns the path of the hold. */
  const acquire = async (...locks: readonly object[]): Promise<string> => {
    const hold = JSON.parse(await post('/v1/holds', 201, { locks, ttl: 45_000 }));
    assert.equal(hold.locks.length, locks.length);
    return `/v1/holds/${hold.id}`;
  };
  const release = (path: string): Promise<string> => send({ socketPath, method: 'DELETE', path }, 204);
  const pair = async (...locks: readonly object[]): Promise<string> => release(await acquire(...locks));
  const whileHeld = async (size: number, call: (path: string, lock: string) => Promise<unknown>): Promise<number> => {
    const holds = await atOnce(size, async () => {
      const lock = newName();
      return { lock, path: await acquire({ lock }) };
    });
    const ms = await timed(() => Promise.all(holds.map(({ path, lock }) => call(path, lock))));
    await Promise.all(holds.map(({ path }) => release(path)));
    return ms;
  };
  return {
    'a plain pair': withNewNames((lock) => pair({ lock })),
    'waiters of one lock': withOneName((lock) => pair({ lock })),
    'tryAcquire of a held lock': (size) =>
      whileHeld(size, (_, lock) => post('/v1/holds', 409, { locks: [{ lock }], timeout: 0 })),
    'readers of one lock': withOneName((lock) => pair({ lock, mode: 'read' })),
    'one semaphore of 25': withOneName((semaphore) => pair({ semaphore, maxCount: 25 })),
    'useAll of 5 locks': withNewNames((name) => pair(...[1, 2, 3, 4, 5].map((at) => ({ lock: `${name}/${at}` })))),
    'a renewal': (size) => whileHeld(size, (path) => post(`${path}/renew`, 200)),
  };
}
