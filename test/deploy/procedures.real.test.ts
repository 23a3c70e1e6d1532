import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { expect, it, onTestFinished } from 'vitest';
import { checkHealth } from '../../src/cli/serve/health.ts';
import { Holdfast, type HoldfastNode, type LockProvider } from '../../src/index.ts';
import { collected } from '../backup/collected.ts';
import { blocksOf, document, sectionOf } from '../docs/markdown.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/waiting.ts';

const codeIn = (path: string, heading: string): readonly string[] =>
  blocksOf(sectionOf(document(path), heading)).map(({ code }) => code);

/** The machines 10.0.0.1 to 10.0.0.4 of the manual, as ports and folders of this one. */
class Machines {
  readonly #folder = temporaryDirectory().path;
  readonly #ports: readonly number[];

  constructor(ports: readonly number[]) {
    this.#ports = ports;
  }

  optionsOf(machine: number): { readonly dataDir: string; readonly healthListen: string } {
    return { dataDir: join(this.#folder, `${machine}`), healthListen: `127.0.0.1:${this.#ports[machine + 3]}` };
  }

  /** Runs a block of the manual that opens a node. */
  async open(machine: number, block = ''): Promise<HoldfastNode> {
    const code = block
      .replace(/^const \w+ =/, 'return')
      .replace(/10\.0\.0\.(\d):7400/g, (_, host) => `127.0.0.1:${this.#ports[host - 1]}`);
    const run = runInThisContext(`async (Holdfast, options) => { ${code} }`);
    const node: HoldfastNode = await run(Holdfast, this.optionsOf(machine));
    onTestFinished(() => node.close());
    return node;
  }

  health(machine: number, flags: { readonly canStop?: boolean; readonly wait?: number } = {}): Promise<void> {
    return checkHealth({ address: this.optionsOf(machine).healthListen, timeout: 10_000, wait: 30_000, ...flags });
  }
}

/** A new node may not have asked to join yet. The commands repeat their request in the same way. */
const repeated = (change: () => Promise<unknown>): Promise<unknown> =>
  until('the change of members', () =>
    change().then(
      () => true,
      () => false,
    ),
  );

async function writeBalance(provider: LockProvider): Promise<void> {
  await using guard = await provider.acquireLock('ledger');
  await provider.createRegister('balance').set('42', { guard });
}

it('one node grows to three with its data, and one of them moves to a new machine, by the manual', async () => {
  const machines = new Machines(await freePorts(8));
  const [first, second = ''] = codeIn('docs/administration.md', '### From one node to three');
  const [moved = ''] = codeIn('docs/backup.md', '## A new machine with a new address');
  await using single = await Holdfast.open(machines.optionsOf(1));
  await writeBalance(single);
  await single.close();
  await expect(Holdfast.open({ ...machines.optionsOf(1), nodeId: 'a' })).rejects.toThrow('keep "node" as its id');

  const node = await machines.open(1, first);
  const b = await machines.open(2, second);
  const c = await machines.open(3, second.replace("'b'", "'c'").replace('10.0.0.2', '10.0.0.3'));
  await repeated(() => node.addMember(['b', 'c']));
  const held = await b.acquireLock('throughout');

  await machines.health(3, { canStop: true });
  await c.close();
  await expect(machines.health(2, { canStop: true, wait: 0 })).rejects.toMatchObject({
    exitCode: 69,
    message: expect.stringMatching(/\bc (is not connected|does not answer)/),
  });
  const successor = await machines.open(4, moved.replace('{ a:', '{ node:'));
  await repeated(() => node.replace('c'));
  await machines.health(4);

  await machines.health(1, { canStop: true });
  await node.close();
  expect(await successor.createRegister('balance').get()).toMatchObject({ value: '42' });
  expect(held.isHeld).toBe(true);
  await held.release();
});

it('a new provider takes locks before the old one ends, and keeps them, by the manual', async () => {
  const machines = new Machines(await freePorts(8));
  const [block] = codeIn('docs/deployment.md', '### Starting the new process before the old one ends');
  const old = await machines.open(1, block);
  await writeBalance(old);

  const next = await machines.open(1, block);
  const held = await next.acquireLock('throughout');
  await old.close();
  await machines.health(1);

  expect(await next.createRegister('balance').get()).toMatchObject({ value: '42' });
  expect(held.isHeld).toBe(true);
  await held.release();
});

it('a single node with sealed works with its data, and without them grants nothing before a restore', async () => {
  const machines = new Machines(await freePorts(8));
  await using first = await Holdfast.open(machines.optionsOf(1));
  await writeBalance(first);
  await first.close();
  await using restarted = await Holdfast.open({ ...machines.optionsOf(1), sealed: true });
  await writeBalance(restarted);
  const lines = await collected(restarted.backup());
  await restarted.close();

  await using blank = await Holdfast.open({ ...machines.optionsOf(2), sealed: true, shared: true });
  const refusal = (): Promise<unknown> => blank.acquireLock('ledger', { timeout: 100 }).catch(String);
  await expect.poll(refusal).toContain('restore() or unseal()');
  await blank.restore(lines, { wait: false });

  expect(await blank.createRegister('balance').get()).toMatchObject({ value: '42' });
});
