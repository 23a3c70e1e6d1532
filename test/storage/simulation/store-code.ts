import { createRequire } from 'node:module';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import { rolldown } from 'rolldown';
import { type LevelDbHost, MirroredLevelDb } from './mirrored-leveldb.ts';
import type { Setting } from './setting.ts';
import type * as storeExports from './store-exports.ts';

export type StoreCode = typeof storeExports;

/** Loads the sources of the store anew, so that they use the files of one simulated process. */
export type StoreLoader = (host: LevelDbHost, setting: Setting) => StoreCode;

const requireReal = createRequire(import.meta.url);

/** Bundles the unchanged sources. The bundle gets its modules from the loader, so nothing global is replaced. */
export async function storeLoader(): Promise<StoreLoader> {
  const input = fileURLToPath(new URL('store-exports.ts', import.meta.url));
  const bundle = await rolldown({ input, platform: 'node', external: ['level', 'msgpackr'], tsconfig: false });
  const { output } = await bundle.generate({ format: 'cjs' });
  await bundle.close();
  const names = ['require', 'process', 'globalThis'];
  const evaluate = compileFunction(`const exports = {};${output[0].code}\nreturn exports;`, names);
  return (host, { platform, writer }) => {
    const permission = writer === 'threads without syncs' ? {} : undefined;
    const modules = simulatedModules(host);
    return evaluate((name: string) => modules.get(name) ?? requireReal(name), { platform, permission, pid: 1 }, {});
  };
}

function simulatedModules(host: LevelDbHost): ReadonlyMap<string, object> {
  return new Map<string, object>([
    ['node:path', posix],
    ['node:fs', host.calls.callbacks],
    ['node:fs/promises', host.calls.promises],
    ['node:crypto', { randomBytes: (length: number) => nextName(host.files, length) }],
    ['level', { Level: MirroredLevelDb.bind(undefined, host) }],
  ]);
}

const nameCounts = new WeakMap<LevelDbHost['files'], number>();

/** Bytes for the name of a temporary file. They are the same whenever a seed runs, and differ from those that a crash has left. */
function nextName(files: LevelDbHost['files'], length: number): Buffer {
  const count = (nameCounts.get(files) ?? 0) + 1;
  nameCounts.set(files, count);
  const bytes = Buffer.alloc(length);
  bytes.writeUInt32BE(count);
  return bytes;
}
