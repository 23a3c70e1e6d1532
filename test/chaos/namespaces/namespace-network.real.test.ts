import { type ChildProcess, spawn } from 'node:child_process';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { until } from '../../support/waiting.ts';
import { missingForNamespaces } from './missing.ts';
import { NamespaceNetwork } from './namespace-network.ts';

/** A server that prints all received data. */
const listen = `require('node:net').createServer((socket) => {
  socket.on('error', () => undefined);
  socket.on('data', (bytes) => process.stdout.write(bytes));
  setInterval(() => socket.write('!'), 50);
}).listen(7400, process.argv[1], () => process.stdout.write('up '));`;

/** A client that sends data repeatedly, and prints all received data or the error. */
const dial = `const socket = require('node:net').connect(7400, process.argv[1]);
socket.on('data', (bytes) => process.stdout.write(bytes));
socket.on('error', ({ code }) => process.stdout.write(code));
const timer = setInterval(() => socket.write('?'), 50);
socket.on('close', () => clearInterval(timer));`;

const canTry = (await missingForNamespaces()).length === 0;

describe.skipIf(!canTry)('a network of namespaces', () => {
  let network: NamespaceNetwork;
  let children: ChildProcess[] = [];
  beforeEach(async () => {
    network = await NamespaceNetwork.of(['a', 'b'], ['c']);
  });
  afterEach(async () => {
    for (const child of children) child.kill('SIGKILL');
    children = [];
    await network.close();
  });

  /** Runs a program as the process `name`. Returns a function for its output so far. */
  function run(name: string, program: string, at: string): () => string {
    const [host = ''] = (network.members[at] ?? '').split(':');
    const [ip = '', ...words] = [...network.accessOf(name).commandPrefix, process.execPath, '-e', program, host];
    const child = spawn(ip, words, { stdio: ['ignore', 'pipe', 'inherit'] });
    children.push(child);
    let printed = '';
    child.stdout.on('data', (bytes) => {
      printed += String(bytes);
    });
    return () => printed;
  }

  async function conversation(): Promise<{ readonly heardByB: () => string; readonly heardByC: () => string }> {
    const heardByB = run('b', listen, 'b');
    await until('b listens', () => heardByB().startsWith('up'));
    const heardByC = run('c', dial, 'b');
    await until('both talk', () => heardByB().includes('?') && heardByC().includes('!'));
    return { heardByB, heardByC };
  }

  /** The number of bytes that arrive in 400 ms, which is the time of eight messages. */
  const growth = async (heard: () => string): Promise<number> => {
    // Data that was sent before the new rules may still arrive.
    await new Promise((resolve) => setTimeout(resolve, 100));
    const before = heard().length;
    await new Promise((resolve) => setTimeout(resolve, 400));
    return heard().length - before;
  };

  it('drops traffic in the cut direction only, and counts the affected packets', async () => {
    const { heardByB, heardByC } = await conversation();
    const before = await network.affected();

    await network.cut('b', ['c']);

    expect(await growth(heardByC)).toBe(0);
    await until('b goes on hearing', async () => (await growth(heardByB)) > 0);
    expect(await network.affected()).toBeGreaterThan(before);
    await network.heal();
    await until('c hears again', async () => (await growth(heardByC)) > 0);
  });

  it('drops traffic in both directions when partitioned', async () => {
    const { heardByB, heardByC } = await conversation();

    await network.separate(['b'], ['a', 'c']);

    expect(await growth(heardByC)).toBe(0);
    expect(await growth(heardByB)).toBe(0);
  });

  it('resets existing and new connections with RST, on the given routes only', async () => {
    const { heardByC } = await conversation();
    const heardByA = run('a', dial, 'b');
    await until('a is heard, too', () => heardByA().includes('!'));

    await network.refuse([{ from: 'c', to: 'b' }]);
    await until('the end of what there was', () => heardByC().endsWith('ECONNRESET'));
    const refused = run('c', dial, 'b');
    await until('the refusal', () => refused() === 'ECONNREFUSED');

    await until('a goes on hearing', async () => (await growth(heardByA)) > 0);
    expect(heardByA()).not.toContain('ECONN');
  });
});
