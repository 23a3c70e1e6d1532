import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Holdfast, type HoldfastClient } from 'holdfast';
import { expect, it } from 'vitest';
import { blocksOf, type Document, document, sectionOf, textAt } from '../../docs/markdown.ts';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/waiting.ts';
import { Shell } from '../shell.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));

const page = document('docs/production.md');
const files = ['orders.mjs', 'server.mjs', 'orders.test.mjs'];
const documentedPorts = [3001, 3002, 3003, 7401, 7402, 7403, 8401, 8402, 8403];

/** A person who follows the page, in a project that has the example and its packages. Only the ports differ. */
class Reader implements AsyncDisposable {
  readonly shell = new Shell();
  readonly #ports: readonly number[];
  readonly #page: Document;

  constructor(ports: readonly number[]) {
    this.#ports = ports;
    this.#page = { ...page, text: this.withPorts(page.text) };
    const modules = join(this.shell.folder, 'node_modules');
    mkdirSync(join(modules, '.bin'), { recursive: true });
    symlinkSync(join(this.shell.folder, 'holdfast'), join(modules, '.bin/holdfast'));
    symlinkSync(root, join(modules, 'holdfast'));
    for (const name of ['express', 'pino']) symlinkSync(join(root, 'node_modules', name), join(modules, name));
    for (const name of files) writeFileSync(join(this.shell.folder, name), textAt(`examples/express/${name}`));
  }

  /** Types the commands of a section, of which none may fail. Returns their output. */
  async follow(heading: string): Promise<string> {
    const blocks = blocksOf(sectionOf(this.#page, `## ${heading}`)).filter(({ language }) => language === 'sh');
    expect(blocks).not.toEqual([]);
    return await this.type(blocks.map(({ code }) => code).join(''));
  }

  async type(lines: string): Promise<string> {
    const { code, output } = await this.shell.type(`trap 'echo "failed: $BASH_COMMAND"' ERR\n${lines}`);
    const hasFailed = code !== 0 || /^failed: /m.test(output);
    const logs = hasFailed ? (await this.shell.type('tail -n 8 *.log')).output : '';
    expect(hasFailed, `${lines}\n${output}${logs}`).toBe(false);
    return output;
  }

  connect(name: string): Promise<HoldfastClient> {
    const tls = join(this.shell.folder, 'certs', name);
    return Holdfast.connect({ endpoints: [this.withPorts('127.0.0.1:7402')], tls });
  }

  /** Resolves with the fencing token under which the copy at this port has shipped the order. */
  async ship(port: number): Promise<number> {
    const response = await fetch(this.withPorts(`http://127.0.0.1:${port}/orders/7/ship`), { method: 'POST' });
    expect(response.status).toBe(200);
    return ((await response.json()) as { fencingToken: number }).fencingToken;
  }

  withPorts(text: string): string {
    return text.replace(/\b[378][04]0[123]\b/g, (port) => `${this.#ports[documentedPorts.indexOf(Number(port))]}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.shell[Symbol.asyncDispose]();
  }
}

async function expectOnlyOperatorsGetIn(reader: Reader): Promise<void> {
  await reader.type('holdfast cert client stranger');
  await using stranger = await reader.connect('stranger');
  await expect(stranger.acquireLock('orders/7')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  const plaintext = Holdfast.connect({ endpoints: [reader.withPorts('127.0.0.1:7402')], readyTimeout: 500 });
  await expect(plaintext).rejects.toThrow();
}

/** The copy `a` gets its signal while it ships an order. It must answer, and exit with 0. */
async function expectGracefulStop(reader: Reader): Promise<void> {
  await using ops = await reader.connect('ops');
  const pid = Number(readFileSync(join(reader.shell.folder, 'a.pid'), 'utf8'));
  let isAnswered = false;
  const shipping = reader.ship(3001).finally(() => {
    isAnswered = true;
  });
  await until('the lock of the order', async () => isAnswered || (await ops.inspect('orders/7')).holders.length > 0);

  process.kill(pid, 'SIGTERM');

  const token = await shipping;
  await reader.type(`wait ${pid}`);
  expect(await reader.ship(3002)).toBeGreaterThan(token);
}

it('the page for production shows the files of the Express example', () => {
  const shown = blocksOf(page).filter(({ language }) => language === 'js');

  expect(shown.map(({ code }) => code.trim())).toEqual(files.map((name) => textAt(`examples/express/${name}`).trim()));
});

it('three copies of the Express example get to production by their page', { timeout: 300_000 }, async () => {
  await using reader = new Reader(await freePorts(documentedPorts.length));
  // The test's shell has this variable, which would win over the env files.
  await reader.type('unset HOLDFAST_HEALTH_LISTEN');

  expect(await reader.follow('2. Test it')).toMatch(/pass 1\b/);
  await reader.follow('3. Make certificates and permissions');
  await reader.follow('4. Configure three replicas');
  expect(await reader.follow('5. Start them')).toMatch(/\{"fencingToken":\d+\}/);
  await reader.follow('6. Set join, and restart');
  // On a busy machine, a node that has just started rightly reports a late event loop for some seconds.
  await expect.poll(() => reader.follow('7. Check the cluster')).toContain('3 nodes checked: no findings');

  await expectOnlyOperatorsGetIn(reader);
  await expectGracefulStop(reader);
});
