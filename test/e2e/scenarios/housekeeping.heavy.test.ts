import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as lasting } from 'node:timers/promises';
import type { HoldfastClient } from 'holdfast';
import { describe, expect, it, vi } from 'vitest';
import { fleetTtlMsMax } from '../../../src/commands/index.ts';
import { withRepetitions } from '../../repetitions.ts';
import { Cli } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { type Program, serve } from '../../support/program.ts';
import { pollMsMax, until } from '../../support/waiting.ts';

const unit = readFileSync(new URL('../../../deploy/systemd/holdfast.service', import.meta.url), 'utf8');
const unitSetting = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(unit)?.[1] ?? '';
const finalCodes = [0, ...unitSetting('RestartPreventExitStatus').split(' ').map(Number)];

const ids = ['a', 'b', 'c'];

// Each test has three processes.
vi.setConfig({ maxConcurrency: 4 });

const serveInFleet: Program = ({ nodeId, listen, members, dataDir, healthListen = 'off' }) => {
  const founders = Object.entries(members).map((pair) => pair.join('='));
  const own = ['--node-id', nodeId, '--listen', listen, '--data-dir', dataDir, '--health-listen', healthListen];
  return new Cli(['serve', ...own, '--join', 'auto', '--founders', founders.join()]);
};

/** Three nodes with some data, which are restarted by the rules of the systemd unit. */
class Site implements AsyncDisposable {
  readonly cluster: ProcessCluster;
  restarts = 0;
  #isOver = false;

  private constructor(cluster: ProcessCluster) {
    this.cluster = cluster;
  }

  static async prepare(program: Program): Promise<Site> {
    return new Site(await ProcessCluster.prepare(ids, { program, health: true }));
  }

  /** The copies lack the last write. */
  async fill(): Promise<void> {
    const { cluster } = this;
    for (const id of ids) this.start(id);
    await cluster.untilReady();
    await using client = await this.#connect(ids);
    const write = (value: string) =>
      client.createLock('import').use((guard) => client.createRegister('progress').set(value, { guard }));
    await client.createLease('level', 'raised').tryAcquire({ ttl: 1_000, timeout: pollMsMax });
    await write('row 1');
    for (const path of ids.map((id) => cluster.dataDir(id))) {
      // A new node moves its log once, and would stop at an error of that move.
      await until('the log is in segments', () => existsSync(join(path, 'segments')) && !existsSync(join(path, 'log')));
      cpSync(path, `${path}.copy`, { recursive: true });
    }
    await write('row 2');
  }

  start(id: string): void {
    const process = this.cluster.start(id);
    void process.end().then(async (ending) => {
      if (finalCodes.some((code) => code === ending)) return;
      await lasting(1_000 * Number(unitSetting('RestartSec')));
      if (this.#isOver) return;
      this.restarts += 1;
      this.start(id);
    });
  }

  identityOf(id: string): { readonly clusterId: string; readonly incarnation: string; readonly run: number } {
    return JSON.parse(readFileSync(join(this.cluster.dataDir(id), 'identity.json'), 'utf8'));
  }

  async untilLogged(victims: readonly string[], text: string): Promise<void> {
    for (const id of victims)
      await until(`${id} logs "${text}"`, () => this.cluster.node(id).out.join().includes(text));
  }

  /** Reads the register under its lock. */
  async progress(among: readonly string[] = ids): Promise<unknown> {
    await this.cluster.untilReady(among);
    await using client = await this.#connect(among);
    return await client.createLock('import').use(async () => (await client.createRegister('progress').get())?.value);
  }

  #connect(among: readonly string[]): Promise<HoldfastClient> {
    return this.cluster.connect({
      endpoints: among.map((id) => this.cluster.addressOf(id)),
      sessionTtl: fleetTtlMsMax,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.cluster.stop();
  }
}

/** Resolves when the accident is over, and its victims have noticed it. */
type Accident = (site: Site, victims: readonly string[]) => Promise<void>;

const noticed = 'while its node ran';
const pathsOf = ({ cluster }: Site, victims: readonly string[]): string[] => victims.map((id) => cluster.dataDir(id));
const remove = (path: string): void => rmSync(path, { recursive: true, force: true, maxRetries: 10 });

const removedLockFiles: Accident = async (site, victims) => {
  for (const path of pathsOf(site, victims)) {
    const names = readdirSync(path, { recursive: true, encoding: 'utf8' });
    for (const name of names.filter((each) => basename(each) === 'LOCK')) remove(join(path, name));
  }
  await site.untilLogged(victims, noticed);
};

const awayFor =
  (ms: number): Accident =>
  async (site, victims) => {
    for (const path of pathsOf(site, victims)) renameSync(path, `${path}.away`);
    await Promise.all([lasting(ms), site.untilLogged(victims, noticed)]);
    // This fails if a node has made a new directory there.
    for (const path of pathsOf(site, victims)) renameSync(`${path}.away`, path);
  };

/** The rest goes while the nodes open their data again. */
const slowDeletion: Accident = async (site, victims) => {
  const paths = pathsOf(site, victims);
  const names = new Set(paths.flatMap((path) => readdirSync(path)));
  for (const path of paths) remove(join(path, 'lock'));
  await site.untilLogged(victims, noticed);
  for (const name of names) {
    for (const path of paths) remove(join(path, name));
    await lasting(150);
  }
  for (const path of paths) remove(path);
};

const earlierCopy: Accident = async (site, victims) => {
  for (const path of pathsOf(site, victims)) {
    renameSync(path, `${path}.away`);
    renameSync(`${path}.copy`, path);
  }
  await site.untilLogged(victims, noticed);
};

const accidents = {
  'lock files are removed': removedLockFiles,
  'the folder is away for 1.5 s': awayFor(1_500),
  'the folder is away for 10 s': awayFor(10_000),
  'a slow deletion begins with lock/': slowDeletion,
  'an earlier copy is put in place': earlierCopy,
};

type Identities = ReadonlyMap<string, ReturnType<Site['identityOf']>>;
type Outcome = (site: Site, victims: readonly string[], before: Identities) => Promise<void>;

const outcomes = {
  async 'the same members serve again'(site, victims, before) {
    for (const id of victims) await until(`${id} has started`, () => site.identityOf(id).run !== before.get(id)?.run);

    expect(await site.progress()).toBe('row 2');
    for (const id of ids) expect(site.identityOf(id).incarnation).toBe(before.get(id)?.incarnation);
  },

  async 'serve ends for good'(site, victims) {
    for (const id of victims) expect(await site.cluster.node(id).end()).toBe(73);

    const others = ids.filter((id) => !victims.includes(id));
    if (others.length > 0) expect(await site.progress(others)).toBe('row 2');
  },

  async 'a new member takes its place'(site, victims, before) {
    for (const id of victims) {
      const isNew = (): boolean => site.identityOf(id).incarnation !== before.get(id)?.incarnation;
      await vi.waitFor(() => expect(isNew()).toBe(true), pollMsMax);
    }

    expect(await site.progress()).toBe('row 2');
    for (const id of ids) expect(site.identityOf(id).clusterId).toBe(before.get(id)?.clusterId);
  },

  async 'the founders begin no new cluster, and say why'(site, victims) {
    await site.untilLogged(victims, 'its files have vanished while it ran');

    expect(pathsOf(site, victims).filter((path) => existsSync(join(path, 'identity.json')))).toEqual([]);
  },

  async 'all stay live and refuse the copy, until their own files return'(site, victims, before) {
    await site.untilLogged(victims, 'was replaced while this process ran');
    for (const id of victims) {
      const live = await fetch(`http://${site.cluster.healthAddressOf(id)}/livez`);
      expect([live.status, (await site.cluster.readiness(id))?.status]).toEqual([200, 503]);
      expect(site.identityOf(id)).toEqual(before.get(id));
    }

    for (const path of pathsOf(site, victims)) {
      renameSync(path, `${path}.copy`);
      renameSync(`${path}.away`, path);
    }

    expect(await site.progress()).toBe('row 2');
  },
} satisfies Record<string, Outcome>;

const programs = { 'fixed members': serve, 'a fleet': serveInFleet };

type Row = readonly [keyof typeof programs, keyof typeof accidents, one: OutcomeName, all: OutcomeName, inCi: string[]];
type OutcomeName = keyof typeof outcomes;

const [same, ends, replaced, waits, refused] = [
  'the same members serve again',
  'serve ends for good',
  'a new member takes its place',
  'the founders begin no new cluster, and say why',
  'all stay live and refuse the copy, until their own files return',
] as const;

const [one, all] = ['one node', 'all nodes'];

/** CI has each outcome of each set-up, and each accident. */
const table: readonly Row[] = [
  ['a fleet', 'a slow deletion begins with lock/', replaced, waits, [one, all]],
  ['a fleet', 'the folder is away for 10 s', same, same, [all]],
  ['a fleet', 'the folder is away for 1.5 s', same, same, []],
  ['a fleet', 'lock files are removed', same, same, [one]],
  ['a fleet', 'an earlier copy is put in place', replaced, refused, [all]],
  ['fixed members', 'the folder is away for 10 s', ends, ends, []],
  ['fixed members', 'the folder is away for 1.5 s', ends, ends, [one]],
  ['fixed members', 'a slow deletion begins with lock/', ends, ends, [all]],
  ['fixed members', 'lock files are removed', same, same, [all]],
  ['fixed members', 'an earlier copy is put in place', ends, ends, [one]],
];

// Windows refuses to delete or move a directory with open files.
describe.skipIf(process.platform === 'win32').concurrent('under the rules of the systemd unit', () => {
  it.each(
    table.flatMap(([setup, accident, ofOne, ofAll, inCi]) =>
      [[setup, accident, one, ofOne, ['a']] as const, [setup, accident, all, ofAll, ids] as const].filter(
        ([, , where]) => withRepetitions || inCi.includes(where),
      ),
    ),
  )('with %s, if %s at %s, %s', async (setup, accident, _, outcome, victims) => {
    await using site = await Site.prepare(programs[setup]);
    await site.fill();
    const before = new Map(ids.map((id) => [id, site.identityOf(id)]));

    await accidents[accident](site, victims);

    await outcomes[outcome](site, victims, before);
    expect(site.restarts).toBe(0);
  });
});
