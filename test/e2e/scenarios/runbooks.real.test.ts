import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Holdfast, type HoldfastClient } from 'holdfast';
import { expect, it } from 'vitest';
import { blocksOf, type Document, document, sectionOf } from '../../docs/markdown.ts';
import { commandsOf } from '../../docs/procedures.ts';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/waiting.ts';
import { Shell } from '../shell.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** See test/README.md. All procedures together start some fifty processes. */
const wanted = process.env['HOLDFAST_TEST_RUNBOOKS'];
const typesAll = wanted === 'all';

const documentedPorts = [3001, 3002, 3003, 7401, 7402, 7403, 8401, 8402, 8403];

const rehearsalPage = 'docs/recovery/rehearsal.md';
const recoveryPage = 'docs/recovery/machines.md';

type Mode = 'embedded' | 'fleet';

/** A person who follows the manual, in a project that has installed its packages. Only the ports differ from the pages. */
class Rehearsal implements AsyncDisposable {
  readonly #shell = new Shell();
  readonly #mode: Mode;
  readonly #ports: readonly number[];

  constructor(mode: Mode, ports: readonly number[]) {
    this.#mode = mode;
    this.#ports = ports;
    const modules = join(this.#shell.folder, 'node_modules');
    mkdirSync(modules);
    symlinkSync(root, join(modules, 'holdfast'));
    symlinkSync(join(root, 'node_modules', 'fastify'), join(modules, 'fastify'));
    const blocks = blocksOf(sectionOf(this.#page(rehearsalPage), '## Setting up'));
    const service = blocks.find(({ language }) => language === 'js');
    writeFileSync(join(this.#shell.folder, 'service.mjs'), service?.code ?? '');
  }

  /** Types the commands of a section. Each must succeed. */
  async follow(path: string, heading: string): Promise<void> {
    const blocks = commandsOf(this.#page(path), heading, this.#mode);
    expect(blocks).not.toEqual([]);
    for (const code of blocks) {
      // The lines of a function are typed together.
      for (const line of code.trim().split(/(?<!&&)\n(?![ }])/)) {
        const { code: exitCode, output } = await this.#shell.type(line);
        const logs = exitCode === 0 ? '' : (await this.#shell.type('tail -n 8 *.log')).output;
        expect(exitCode, `${line}\n${output}${logs}`).toBe(0);
      }
    }
  }

  connect(requireLeader: boolean): Promise<HoldfastClient> {
    return Holdfast.connect({ endpoints: [`127.0.0.1:${this.#port(7401)}`], requireLeader });
  }

  /** Undefined if the service does not listen. */
  request(port: number, method: string, path: string): Promise<Response | undefined> {
    return fetch(`http://localhost:${this.#port(port)}${path}`, { method }).catch(() => undefined);
  }

  /** The fencing tokens with which the three copies of the service do their work, one after the other. */
  async tokens(): Promise<readonly number[]> {
    const tokens: number[] = [];
    for (const port of [3001, 3002, 3003]) {
      const ship = async (): Promise<Response | undefined> => {
        const response = await this.request(port, 'POST', '/orders/7/ship');
        return response?.ok === true ? response : undefined;
      };
      const response = await until(`a lock at port ${port}`, ship);
      tokens.push(((await response.json()) as { token: number }).token);
    }
    return tokens;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#shell[Symbol.asyncDispose]();
  }

  #page(path: string): Document {
    const page = document(path);
    return { ...page, text: page.text.replace(/\b[378][04]0[123]\b/g, (port) => `${this.#port(Number(port))}`) };
  }

  #port(documented: number): number | undefined {
    return this.#ports[documentedPorts.indexOf(documented)];
  }
}

/** Writes a register, and waits until the copy that will survive has it. */
async function writeRegister(rehearsal: Rehearsal): Promise<void> {
  await using client = await rehearsal.connect(true);
  await using survivor = await rehearsal.connect(false);
  await using guard = await client.acquireLock('ledger');
  await client.createRegister('balance').set('42', { guard });
  const register = survivor.createRegister('balance');
  await until('the write at the survivor', async () => (await register.get({ consistency: 'local' })) !== null);
}

async function expectAliveWithoutLocks(rehearsal: Rehearsal): Promise<void> {
  expect((await rehearsal.request(3001, 'POST', '/orders/8/ship'))?.status).toBe(503);
  expect((await rehearsal.request(3001, 'GET', '/healthz'))?.status).toBe(200);
}

async function rehearse(mode: Mode): Promise<void> {
  await using rehearsal = new Rehearsal(mode, await freePorts(documentedPorts.length));
  await rehearsal.follow(rehearsalPage, '## Setting up');
  await rehearsal.follow(mode === 'fleet' ? 'docs/fleets.md' : 'docs/deployment.md', '## First start');
  const tokens = [...(await rehearsal.tokens())];
  if (typesAll) {
    await rehearsal.follow('docs/upgrades.md', '## Upgrading a cluster');
    tokens.push(...(await rehearsal.tokens()));
    await rehearsal.follow(rehearsalPage, '## Losing one disk');
    await rehearsal.follow(recoveryPage, '## A disk is lost');
    tokens.push(...(await rehearsal.tokens()));
  }
  await writeRegister(rehearsal);

  await rehearsal.follow(rehearsalPage, '## Losing two disks');
  await expectAliveWithoutLocks(rehearsal);
  await rehearsal.follow(recoveryPage, '## The majority is lost');

  tokens.push(...(await rehearsal.tokens()));
  expect(tokens).toEqual([...new Set(tokens)].sort((one, other) => one - other));
  await using client = await rehearsal.connect(true);
  expect(await client.createRegister('balance').get()).toMatchObject({ value: '42' });
}

const timeout = 600_000;

it('three copies of a Fastify service lose two disks, and are restored by the manual', { timeout }, () =>
  rehearse('embedded'),
);

it.runIf(wanted !== undefined)('a fleet loses two disks, and is restored by the manual', { timeout }, () =>
  rehearse('fleet'),
);
