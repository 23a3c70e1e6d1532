// A node or client: `process.mjs open|connect OPTIONS_AS_JSON`. It answers each line of its input, such as `hold x`, with a
// line of JSON. At the end of the input it closes Holdfast, and then nothing may keep the process alive.
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { Holdfast } from 'holdfast';

const [method, options] = process.argv.slice(2);
const provider = await Holdfast[method](JSON.parse(options));
const handles = new Map();

const commands = {
  version: () => process.versions.bun ?? process.versions.deno,
  isLoadedOnce: () => createRequire(import.meta.url)('holdfast').Holdfast === Holdfast,
  role: () => provider.status().role,
  use: (name) => provider.createLock(name).use((handle) => handle.fencingToken),
  holder: async (name) => (await provider.inspect(name)).holders[0]?.token,
  isFree: async (name) => {
    const handle = await provider.tryAcquireLock(name);
    await handle?.release();
    return Boolean(handle);
  },
  hold: async (name) => {
    handles.set(name, await provider.acquireLock(name));
    return handles.get(name).fencingToken;
  },
  release: (name) => handles.get(name).release(),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [command, name] = line.split(' ');
  console.log(JSON.stringify((await commands[command](name)) ?? null));
}
await provider.close();
