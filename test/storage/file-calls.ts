import fs, { readlinkSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { promisify } from 'node:util';

/** A call that changes a file or makes it durable. */
export interface FileCall {
  readonly name: (typeof names)[number];
  readonly path: string;
  readonly descriptor: number;
}

const names = ['write', 'writeFile', 'truncate', 'sync', 'datasync'] as const;

/** Runs `before` ahead of each such call in this thread, until the result is disposed. If it throws, the call fails. */
export async function watchFileCalls(before: (call: FileCall) => unknown): Promise<Disposable> {
  const handle = await open('.', 'r');
  const shared: Record<FileCall['name'], (...given: unknown[]) => Promise<unknown>> = Object.getPrototypeOf(handle);
  await handle.close();
  const originals = names.map((name) => [name, shared[name]] as const);
  const running = new Set<Promise<unknown>>();
  async function watched<T>(name: FileCall['name'], descriptor: number, start: () => Promise<T>): Promise<T> {
    // So `before` never reads a file in the middle of a write.
    while (running.size > 0) await Promise.allSettled(running);
    await before({ name, path: readlinkSync(`/proc/self/fd/${descriptor}`), descriptor });
    const call = start();
    running.add(call);
    return await call.finally(() => running.delete(call));
  }
  for (const [name, original] of originals) {
    shared[name] = function method(this: FileHandle, ...given: unknown[]): Promise<unknown> {
      return watched(name, this.fd, () => original.apply(this, given));
    };
  }
  const { write } = fs;
  replaceWrite((...[descriptor, bytes, from, length, offset, done]) => {
    const written = watched('write', descriptor, () => promisify(write)(descriptor, bytes, from, length, offset));
    written.then(({ bytesWritten }) => done(null, bytesWritten), done);
  });
  return {
    [Symbol.dispose]: () => {
      Object.assign(shared, Object.fromEntries(originals));
      replaceWrite(write);
    },
  };
}

type WriteArguments = [number, Buffer, number, number, number, (error: unknown, count?: number) => void];

/** Puts another function in the place of `write` of `node:fs`. */
export function replaceWrite(write: (...given: WriteArguments) => void): void {
  Object.assign(fs, { write });
  syncBuiltinESMExports();
}

export const systemError = (code: string): Error => Object.assign(new Error(code), { code });
