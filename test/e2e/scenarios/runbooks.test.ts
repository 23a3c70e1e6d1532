import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Holdfast, type HoldfastClient } from 'holdfast';
import { expect, it } from 'vitest';
import { freePorts } from '../../../src/cli/demo/free-ports.ts';
import { blocksOf, type Document, document, sectionOf } from '../../docs/markdown.ts';
import { Shell } from '../shell.ts';
import { until } from '../waiting.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** See test/README.md. The whole runbooks start some fifty processes. */
const wanted = process.env['HOLDFAST_TEST_RUNBOOKS'];
const typesAll = wanted === 'all';

const documentedPorts = [3001, 3002, 3003, 7401, 7402, 7403, 8401, 8402, 8403];

const stepMsMax = 60_000;

/** A person who follows a runbook, in a project that has installed its packages. Only the ports differ from the page. */
class Rehearsal implements AsyncDisposable {
  readonly #shell = new Shell();
  readonly #page: Document;
  readonly #ports: readonly number[];

  constructor(path: string, ports: readonly number[]) {
    const page = document(path);
    this.#ports = ports;
    this.#page = { ...page, text: page.text.replace(/\b[378][04]0[123]\b/g, (port) => `${this.#port(Number(port))}`) };
    const modules = join(this.#shell.folder, 'node_modules');
    mkdirSync(modules);
    symlinkSync(root, join(modules, 'holdfast'));
    symlinkSync(join(root, 'node_modules', 'fastify'), join(modules, 'fastify'));
    const service = blocksOf(this.#page).find(({ language }) => language === 'js');
    writeFileSync(join(this.#shell.folder, 'service.mjs'), service?.code ?? '');
  }

  /** Types the commands of a section. Each must succeed. `between` runs after each block, with its number. */
  async follow(heading: string, between?: (block: number) => Promise<void>): Promise<void> {
    const blocks = blocksOf(sectionOf(this.#page, `## ${heading}`)).filter(({ language }) => language === 'sh');
    expect(blocks).not.toEqual([]);
    for (const [at, { code }] of blocks.entries()) {
      // The lines of a function are typed together.
      for (const line of code.trim().split(/(?<!&&)\n(?![ }])/)) {
        const { code: exitCode, output } = await this.#shell.type(line);
        const logs = exitCode === 0 ? '' : (await this.#shell.type('tail -n 8 *.log')).output;
        expect(exitCode, `${line}\n${output}${logs}`).toBe(0);
      }
      await between?.(at);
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
      const response = await until(`a lock at port ${port}`, ship, stepMsMax);
      tokens.push(((await response.json()) as { token: number }).token);
    }
    return tokens;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#shell[Symbol.asyncDispose]();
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

async function rehearse(path: string): Promise<void> {
  await using rehearsal = new Rehearsal(path, await freePorts(documentedPorts.length));
  const tokens: number[] = [];
  await rehearsal.follow('The service');
  for (const heading of typesAll ? ['First start', 'Upgrade', 'A lost disk'] : ['First start']) {
    await rehearsal.follow(heading);
    tokens.push(...(await rehearsal.tokens()));
  }
  await writeRegister(rehearsal);

  await rehearsal.follow('A lost majority', async (block) => {
    if (block === 0) await expectAliveWithoutLocks(rehearsal);
  });
  await rehearsal.follow('Restore');

  tokens.push(...(await rehearsal.tokens()));
  expect(tokens).toEqual([...new Set(tokens)].sort((one, other) => one - other));
  await using client = await rehearsal.connect(true);
  expect(await client.createRegister('balance').get()).toMatchObject({ value: '42' });
}

const timeout = 600_000;

it('three copies of a Fastify service lose two disks, and are restored by their runbook', { timeout }, () =>
  rehearse('docs/runbook-embedded.md'),
);

it.runIf(wanted !== undefined)('a fleet loses two disks, and is restored by its runbook', { timeout }, () =>
  rehearse('docs/runbook-fleet.md'),
);
