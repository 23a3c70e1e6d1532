import { appendFileSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { run } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { Load } from '../load.ts';

const three = ['a', 'b', 'c'] as const;

/** How often certificates are renewed; see test/README.md. */
const rounds = Number(process.env['HOLDFAST_TEST_ROUNDS'] ?? 1);

it('a cluster changes to TLS, renews its certificates and changes its authority under load, and loses no lock', async () => {
  await using serving = await ProcessCluster.start(three);
  const certificates = new Certificates(serving);
  const { directory } = certificates;
  await certificates.make(directory, 'client', 'worker');
  for (const id of three) await certificates.make(directory, 'node', id, '127.0.0.1');
  const tls = join(directory, 'worker');
  const logged: unknown[] = [];
  const log = (_context: unknown, text?: string): void => void logged.push(text);
  const logger = { debug: () => {}, info: log, warn: log, error: log };
  await using client = await serving.connect({ tls, insecure: true, logger });
  const kept = await client.acquireLock('kept');
  const load = new Load(client, { callers: 16, locks: 8 });

  for (const more of [['--insecure'], []]) {
    for (const id of three) {
      await serving.restart(id, { flags: ['--tls-dir', join(directory, id), ...more] });
      await until(`${id} to follow`, async () => (await serving.status(id, { tls, insecure: true }))?.leader);
    }
  }
  expect(await serving.status('a')).toBeUndefined();
  const term = await termOf(serving, tls);
  for (let round = 0; round < rounds; round += 1) await certificates.renew(`renewed-${round}`);
  await certificates.changeAuthority(async () => logged.includes('other TLS certificates are in force'));

  expect(await load.end()).toBe('');
  expect(await termOf(serving, tls)).toBe(term);
  expect(kept.isHeld, String(kept.signal.reason)).toBe(true);
  await using other = await serving.connect({ tls });
  expect(await other.verify(kept)).toBe(true);
  if (process.env['HOLDFAST_TEST_ROUNDS'] !== undefined) {
    console.log(`${load.tokens.length} grants, at most ${load.longestGapMs.toFixed(0)} ms without one`);
  }
});

/** The term that all nodes are in. */
const termOf = async (serving: ProcessCluster, tls: string): Promise<number> =>
  await until('one term', async () => {
    const terms = new Set(await Promise.all(three.map(async (id) => (await serving.status(id, { tls }))?.term)));
    return terms.size === 1 && [...terms][0];
  });

const pair = ['tls.crt', 'tls.key'] as const;

/** The certificates of a cluster, which are replaced while it runs. */
class Certificates {
  readonly directory: string;
  readonly #serving: ProcessCluster;

  constructor(serving: ProcessCluster) {
    this.#serving = serving;
    this.directory = join(serving.folder, 'certs');
  }

  async make(directory: string, ...args: readonly string[]): Promise<void> {
    expect(await run(['cert', ...args, '--dir', directory])).toMatchObject({ code: 0, stderr: '' });
  }

  /** Gives each node another certificate of the same authority. */
  async renew(name: string): Promise<void> {
    const renewed = join(this.#serving.folder, name);
    mkdirSync(renewed);
    for (const file of ['ca.crt', 'ca.key']) copyFileSync(join(this.directory, file), join(renewed, file));
    for (const id of three) await this.make(renewed, 'node', id, '127.0.0.1');
    await this.#change((directory, id) => copyAll(pair, join(renewed, id), directory));
  }

  /** Trusts both authorities, replaces all certificates, and then trusts only the new one. */
  async changeAuthority(hasClientChanged: () => Promise<boolean>): Promise<void> {
    const next = join(this.#serving.folder, 'next');
    for (const id of three) await this.make(next, 'node', id, '127.0.0.1');
    await this.make(next, 'client', 'worker');
    const authority = readFileSync(join(next, 'ca.crt'));
    await this.#change((directory) => appendFileSync(join(directory, 'ca.crt'), authority));
    await this.#change((directory, id) => copyAll(pair, join(next, id), directory));
    copyAll([...pair, 'ca.crt'], join(next, 'worker'), join(this.directory, 'worker'));
    await until('the client to use other certificates', hasClientChanged);
    await this.#change((directory) => writeFileSync(join(directory, 'ca.crt'), authority));
  }

  /** Changes the files of one node after the other, and waits until it uses them. */
  async #change(change: (directory: string, id: string) => void): Promise<void> {
    for (const id of three) {
      const { child, out } = this.#serving.node(id);
      const changes = (): number => out.filter((line) => line.includes('other TLS certificates are in force')).length;
      const before = changes();
      change(join(this.directory, id), id);
      child.kill('SIGHUP');
      await until(`${id} to use other certificates`, async () => changes() > before);
    }
  }
}

const copyAll = (files: readonly string[], from: string, to: string): void => {
  for (const file of files) copyFileSync(join(from, file), join(to, file));
};
