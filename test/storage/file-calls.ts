import { readlinkSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';

/** A call of a file handle that changes a file or makes it durable. */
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
  for (const [name, original] of originals) {
    shared[name] = async function watched(this: FileHandle, ...given: unknown[]): Promise<unknown> {
      // So `before` never reads a file in the middle of a write.
      while (running.size > 0) await Promise.allSettled(running);
      await before({ name, path: readlinkSync(`/proc/self/fd/${this.fd}`), descriptor: this.fd });
      const call = original.apply(this, given);
      running.add(call);
      return await call.finally(() => running.delete(call));
    };
  }
  return { [Symbol.dispose]: () => void Object.assign(shared, Object.fromEntries(originals)) };
}

export const systemError = (code: string): Error => Object.assign(new Error(code), { code });
