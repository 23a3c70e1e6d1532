import { rmSync } from 'node:fs';
import { open, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { isLinux } from '../../systems.ts';
import { LevelDbMachine } from '../leveldb-machine.ts';
import { asked, entriesAfter, genesis, rowsOf, start, write } from '../samples.ts';
import { copiesRoot, imageOf } from './image.ts';
import { runSteps, Script } from './steps.ts';
import { StoreRecorder } from './store-recorder.ts';
import { checkDirectory, never, type Verdict } from './verdict.ts';

const termOne = { term: 1, votedFor: 'a/1' };

let processes = 0;

/** Runs `script` in a process with limited resources, and then opens its directory without limits. */
async function limited(
  script: Script,
  limits: string,
): Promise<{ readonly error: string | undefined; readonly verdict: Verdict }> {
  processes += 1;
  const dataDir = join(copiesRoot, `holdfast-limited-${process.pid}-${processes}`);
  try {
    const { acknowledged, error } = await runSteps(dataDir, script.lines(), limits);
    const image = imageOf(dataDir);
    return { error, verdict: await checkDirectory(image, { image, expected: script.expectedAfter(acknowledged) }) };
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
}

function manyWrites(prepare: (script: Script) => void = () => undefined): Script {
  const script = new Script();
  script.write({ hardState: termOne });
  script.write({ entries: entriesAfter(start, 2, { bytes: 1_000 }) });
  prepare(script);
  for (let round = 0; round < 30; round += 1) {
    script.write({ entries: entriesAfter(script.last, 4, { bytes: 3_000 }) });
    if (round % 8 === 7) script.checkpoint(script.last, { [`row ${round}`]: 'x'.repeat(30_000) });
  }
  return script;
}

describe('a process whose files cannot grow (S38, S102)', () => {
  test('stops at the write that does not fit, and loses no acknowledged data', async () => {
    for (const blocks of [40, 77, 110]) {
      const { error, verdict } = await limited(manyWrites(), `ulimit -f ${blocks}`);

      expect(error).toMatch(/^error BACKEND: .*File too large/);
      expect(verdict).toEqual({ kind: 'whole' });
    }
  });
});

describe('a process out of file descriptors (S38, S102)', () => {
  test('stops at the next file that LevelDB needs, and loses no acknowledged data', async () => {
    const script = manyWrites((one) => one.useUpDescriptors());

    const { error, verdict } = await limited(script, 'ulimit -n 200');

    expect(error).toMatch(/^error BACKEND: .*Too many open files/);
    expect(verdict).toEqual({ kind: 'whole' });
  });
});

const machines: LevelDbMachine[] = [];
afterEach(async () => {
  for (const machine of machines.splice(0)) await machine.remove();
});

/** A member that has a term, and whose log files are small. */
async function member(): Promise<{ readonly machine: LevelDbMachine; readonly recorder: StoreRecorder }> {
  const machine = await LevelDbMachine.make({ after: never, writeBufferBytes: 64 * 1024 });
  machines.push(machine);
  const { store } = await machine.open();
  await asked((done) => store.form(genesis, done));
  const recorder = new StoreRecorder(store);
  await recorder.write({ hardState: termOne });
  return { machine, recorder };
}

/** Writes until the store returns an error, and returns the error. */
async function writeUntilRefused(recorder: StoreRecorder): Promise<unknown> {
  try {
    for (let round = 0; round < 60; round += 1) {
      await recorder.write({ entries: entriesAfter(recorder.last, 4, { bytes: 4_096 }) });
    }
  } catch (error) {
    return error;
  }
  return undefined;
}

/** Takes checkpoints until the store returns an error, and returns the error. */
async function checkpointUntilRefused(recorder: StoreRecorder): Promise<unknown> {
  await recorder.write({ entries: entriesAfter(recorder.last, 40) });
  try {
    for (let round = 1; round < 40; round += 1) {
      await recorder.checkpoint(recorder.at(round), { [`row ${round}`]: `${round}`.repeat(10_000) });
    }
  } catch (error) {
    return error;
  }
  return undefined;
}

/** Writes to `/dev/full` fail with ENOSPC, and writes to unmapped memory with EIO. */
const devices = { ENOSPC: '/dev/full', EIO: '/proc/self/mem' } as const;

const named = (machine: LevelDbMachine, database: string, ending: string): readonly string[] =>
  Array.from({ length: 12 }, (_, place) => machine.path(database, `${String(place + 4).padStart(6, '0')}${ending}`));

describe.runIf(isLinux).each(Object.entries(devices))('a disk that returns %s (S38, S102)', (_name, device) => {
  test.each([
    ['log', '.log', writeUntilRefused],
    ['log', '.ldb', writeUntilRefused],
    ['table-1', '.log', checkpointUntilRefused],
    ['table-1', '.ldb', checkpointUntilRefused],
  ] as const)(
    "to %s's next %s stops the store, and a restart finds all acknowledged data",
    async (database, ending, untilRefused) => {
      const { machine, recorder } = await member();
      const paths = named(machine, database, ending);
      for (const path of paths) await symlink(device, path);

      const error = await untilRefused(recorder);

      expect(error).toMatchObject({ code: 'BACKEND' });
      await expect(write(recorder.store, {})).rejects.toBe(error);
      await machine.stop();
      // There is enough space again. Files that could not be written do not exist, and logs that could not grow are
      // empty.
      for (const path of paths) {
        await rm(path, { force: true });
        if (ending === '.log') await writeFile(path, '');
      }
      const image = imageOf(machine.dataDir);
      const verdict = await checkDirectory(image, { image, expected: recorder.expected });
      expect(verdict).toEqual({ kind: 'whole' });
    },
  );

  test.each(['log', 'table-1'])(
    'to a new MANIFEST of %s fails the start, and the next start finds all data',
    async (database) => {
      const { machine, recorder } = await member();
      await recorder.write({ entries: entriesAfter(start, 3) });
      await machine.stop();
      const expected = recorder.expected;
      const path = machine.path(database, 'MANIFEST-000004');
      await symlink(device, path);

      await expect(machine.open()).rejects.toMatchObject({ code: 'BACKEND' });

      await rm(path, { force: true });
      const image = imageOf(machine.dataDir);
      expect(await checkDirectory(image, { image, expected })).toEqual({ kind: 'whole' });
    },
  );
});

test('reading a table that was damaged while the node runs fails, and returns no rows (S38, S71)', async () => {
  const { machine, recorder } = await member();
  await recorder.write({ entries: entriesAfter(start, 4) });
  const rows = Object.fromEntries(Array.from({ length: 200 }, (_, row) => [`row ${row}`, `${row} `.repeat(500)]));
  await recorder.checkpoint(recorder.at(2), rows);
  await recorder.checkpoint(recorder.at(3), { one: 'more' });
  await machine.stop();
  const { store } = await machine.open();

  await damageTableFiles(machine);

  await expect(rowsOf(store.rows())).rejects.toMatchObject({ code: 'CORRUPT_STORAGE' });
});

/** Changes a bit in every twentieth byte of the table files, while the store has them open. */
async function damageTableFiles(machine: LevelDbMachine): Promise<void> {
  const names = (await readdir(machine.path('table-1'))).filter((name) => name.endsWith('.ldb'));
  for (const name of names) {
    const handle = await open(machine.path('table-1', name), 'r+');
    const bytes = await handle.readFile();
    for (let at = 0; at < bytes.length - 100; at += 20) bytes[at] = (bytes[at] ?? 0) ^ 4;
    await handle.write(bytes, 0, bytes.length, 0);
    await handle.close();
  }
}
