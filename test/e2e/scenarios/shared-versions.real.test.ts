import { mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { readHostRecord, writeHostRecord } from '../../../src/host/embedded/index.ts';
import { Holdfast } from '../../../src/index.ts';
import { lastRelease } from '../../formats/last-release.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';
import { until } from '../../support/waiting.ts';
import { isPosix } from '../../systems.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';

// The socket of Windows is a pipe, whose name does not depend on the directory.
const test = it.runIf(isPosix);
afterEach(() => void vi.unstubAllEnvs());

type Version = 'the last release' | 'this version';

/** Returns how a process of that version opens a shared node. */
async function sharing(version: Version, context: TestContext) {
  const built = version === 'this version' ? undefined : await builtRelease(commitOf[lastRelease]);
  if (built !== undefined && 'missing' in built) return context.skip(built.missing);
  const entry = built === undefined ? Holdfast : (await entryOf(built.root)).Holdfast;
  return (dataDir: string) => entry.open({ ...quick, sessionTtl: 60_000, dataDir, shared: true });
}

/** A directory with two paths, and an empty temporary folder. A `deep` one has a real path that is too long for a socket. */
function volume(depth: 'deep' | 'shallow') {
  const { path } = temporaryDirectory({ removedBy: onTestFinished });
  const [parent, link, temporary] = [
    join(path, depth === 'deep' ? 'x'.repeat(100) : 'x'),
    join(path, 'v'),
    join(path, 't'),
  ];
  for (const folder of [parent, temporary]) mkdirSync(folder);
  symlinkSync(parent, link);
  vi.stubEnv('TMPDIR', temporary);
  return { real: join(parent, 'locks'), linked: join(link, 'locks'), link, temporary };
}

const socketsIn = (dataDir: string): readonly string[] =>
  readdirSync(dataDir).filter((name) => name.startsWith('.socket-'));

test.for<[Version, Version]>([
  ['this version', 'this version'],
  ['this version', 'the last release'],
  ['the last release', 'this version'],
])(
  'below a short link and without a temporary folder, a host of %s serves a process of %s, which takes over',
  async ([first, second], context) => {
    const [asFirst, asSecond] = [await sharing(first, context), await sharing(second, context)];
    const { real, linked, temporary } = volume('deep');
    rmSync(temporary, { recursive: true });
    await using host = await asFirst(linked);
    await using guest = await asSecond(linked);
    const held = await guest.acquireLock('job');

    await host.close();
    await until('it takes over', () => guest.role === 'host');

    await using late = await asFirst(real);
    expect([await late.tryAcquireLock('job'), await held.verify()]).toEqual([null, true]);
  },
);

test.for<[Version, 'real' | 'linked']>([
  ['the last release', 'real'],
  ['the last release', 'linked'],
  ['this version', 'real'],
  ['this version', 'linked'],
])('a host of %s on the %s path serves both versions on both paths', async ([version, spelling], context) => {
  const asHost = await sharing(version, context);
  const guests = [await sharing('the last release', context), await sharing('this version', context)];
  const paths = volume('deep');
  await using host = await asHost(paths[spelling]);
  await host.acquireLock('job');

  for (const open of guests) {
    for (const dataDir of [paths.real, paths.linked]) {
      await using guest = await open(dataDir);
      expect(await guest.tryAcquireLock('job')).toBeNull();
    }
  }
});

test('both versions find a host whose link is gone, and it leaves no socket behind', async (context) => {
  const asThis = await sharing('this version', context);
  const guests = [await sharing('the last release', context), asThis];
  const { real, linked, link, temporary } = volume('deep');
  await using host = await asThis(linked);
  await host.acquireLock('job');
  expect(readdirSync(temporary)).toEqual([]);

  rmSync(link);

  for (const open of guests) {
    await using guest = await open(real);
    expect(await guest.tryAcquireLock('job')).toBeNull();
  }
  await host.close();
  expect([socketsIn(real), readdirSync(temporary), await readHostRecord(real)]).toEqual([[], [], undefined]);
});

test('a process that takes over after its link has moved puts no socket into the other directory', async (context) => {
  const open = await sharing('this version', context);
  const { real, linked, link } = volume('deep');
  await using host = await open(linked);
  await using guest = await open(linked);
  await guest.acquireLock('job');

  rmSync(link);
  mkdirSync(linked, { recursive: true });
  await host.close();
  await until('it takes over', () => guest.role === 'host');

  await using late = await open(real);
  expect([await late.tryAcquireLock('job'), readdirSync(linked)]).toEqual([null, []]);
});

test('a process finds the socket by its own path if the host has mounted the directory elsewhere', async (context) => {
  const open = await sharing('this version', context);
  const { real } = volume('shallow');
  await using host = await open(real);
  await host.acquireLock('job');
  const record = await until('the last record of the host', async () => {
    const found = await readHostRecord(real);
    return found?.founding === undefined && found;
  });

  await writeHostRecord(real, { ...record, socket: join(`${real}.elsewhere`, ...socketsIn(real)) });

  await using guest = await open(real);
  expect(await guest.tryAcquireLock('job')).toBeNull();
});

test('a long path without a temporary folder is an error that says what to change', async (context) => {
  const open = await sharing('this version', context);
  const { real, temporary } = volume('deep');
  rmSync(temporary, { recursive: true });

  await expect(open(real)).rejects.toMatchObject({
    code: 'BACKEND',
    message: expect.stringMatching(/at most 103 bytes.*cannot be used.*set TMPDIR to a writable folder/),
  });
});
