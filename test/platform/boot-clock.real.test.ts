import { expect, it } from 'vitest';
import { runToEnd } from '../support/subprocess.ts';
import { isLinux } from '../systems.ts';

const source = new URL('../../src/platform/boot-clock.ts', import.meta.url).href;

it.runIf(isLinux && process.getuid?.() === 0)(
  'a process reads the same boot clock after it has changed its user',
  async () => {
    const program = `
    const { readBootTime } = await import(${JSON.stringify(source)});
    const before = readBootTime()?.clockId;
    process.setuid(65534);
    console.log(JSON.stringify({ before, after: readBootTime()?.clockId }));`;

    const { before, after } = JSON.parse((await runToEnd(['--input-type=module', '--eval', program])).stdout);

    expect(after).toBe(before);
  },
);
