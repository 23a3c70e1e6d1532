import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts, isFree } from './ports.ts';

let copies = 0;

/** The module as another process has it, with no memory of earlier calls. */
async function separateCopy(): Promise<typeof freePorts> {
  const copy: { freePorts: typeof freePorts } = await import(/* @vite-ignore */ `./ports.ts?copy=${++copies}`);
  return copy.freePorts;
}

it('hands out no port twice, even to callers that know nothing of each other and listen on none', async () => {
  const callers = [freePorts, freePorts, await separateCopy(), await separateCopy()];

  const ports = (await Promise.all(callers.map((call) => call(200)))).flat();

  expect(new Set(ports).size).toBe(800);
  // Linux begins the ports of outgoing connections here, macOS and Windows later.
  expect(Math.max(...ports)).toBeLessThan(32_768);
});

it('skips a port that another program uses', async () => {
  const call = await separateCopy();
  const [first = 0] = await call(1);
  const server = createServer().listen(first + 1, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');

  expect(await isFree(first + 1)).toBe(false);
  expect(await call(3)).not.toContain(first + 1);
});
