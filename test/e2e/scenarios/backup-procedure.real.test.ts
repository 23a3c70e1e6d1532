import { statSync } from 'node:fs';
import { join } from 'node:path';
import { Holdfast } from 'holdfast';
import { expect, it } from 'vitest';
import { guardedUpsert } from '../../../src/fencing/index.ts';
import { document } from '../../docs/markdown.ts';
import { commandsOf } from '../../docs/procedures.ts';
import { postgresql, sqlite } from '../../fencing/databases.ts';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/waiting.ts';
import { Shell } from '../shell.ts';

const documentedPorts = ['7401', '7402', '7403', '8401', '8402', '8403'];

/** The blocks of a section for `serve`, at ports that are free here. */
const blocksAt = (ports: readonly number[], heading: string, path = 'docs/recovery/rehearsal.md'): readonly string[] =>
  commandsOf(document(path), heading, 'serve').map((code) =>
    code.replace(/\b[78]40[123]\b/g, (port) => `${ports[documentedPorts.indexOf(port)]}`),
  );

/** A row in a real database that remembers the highest fencing token, as a protected resource does. */
async function openLedger(): Promise<{ write(token: number): Promise<number>; close(): Promise<void> } | undefined> {
  const kind = [postgresql, sqlite].find(({ missing }) => missing === undefined);
  if (kind === undefined || kind.missing !== undefined) return undefined;
  const { dialect } = kind;
  const database = await kind.open();
  await database.query('CREATE TABLE ledger (id BIGINT PRIMARY KEY, total BIGINT, fence BIGINT)');
  return {
    write: (token) =>
      database.run(guardedUpsert({ dialect, table: 'ledger', key: { id: 1 }, set: { total: token }, token })),
    close: () => database.close(),
  };
}

it('the documented procedure replaces a cluster whose majority is lost, and its clients need no restart (S59)', async () => {
  const ports = await freePorts(documentedPorts.length);
  const setUp = [...blocksAt(ports, '## Setting up'), ...blocksAt(ports, '## First start', 'docs/deployment.md')];
  const [disaster = ''] = blocksAt(ports, '## Losing two disks');
  const steps = blocksAt(ports, '## The majority is lost', 'docs/recovery/machines.md');
  const [stop = '', compare = '', saveAndWipe = '', start = '', restore = '', reset = '', ...others] = steps;
  await using shell = new Shell();
  for (const block of setUp) expect(await shell.type(block)).toMatchObject({ code: 0 });
  await using client = await Holdfast.connect({ endpoints: ports.slice(0, 3).map((port) => `127.0.0.1:${port}`) });
  const lost: string[] = [];
  const held = await client.acquireLock('money');
  const ledger = await openLedger();
  expect(await ledger?.write(held.fencingToken)).not.toBe(0);
  held.on('lost', ({ reason }) => lost.push(reason));
  await client.createRegister('leader').set('a', { guard: held });
  await using survivor = await Holdfast.connect({ endpoints: [`127.0.0.1:${ports[0]}`], requireLeader: false });
  // The other two are a majority, so the write is acknowledged before the survivor has it.
  await until('the write at the survivor', async () => {
    const entry = await survivor.createRegister('leader').get({ consistency: 'local' });
    return entry !== null;
  });

  expect(await shell.type(disaster)).toMatchObject({ code: 0 });
  expect(await shell.type(stop)).toMatchObject({ code: 0 });
  expect(await shell.type(compare)).toMatchObject({ code: 0, output: expect.stringMatching(/term \d+, index \d+/) });
  expect(await shell.type(saveAndWipe)).toMatchObject({ code: 0, output: expect.stringContaining('1 registers') });
  expect(statSync(join(shell.folder, 'last.jsonl')).mode & 0o777).toBe(0o600);
  expect(await shell.type(start)).toMatchObject({ code: 0 });
  const restoring = shell.type(restore);
  expect(await client.tryAcquireLock('money').catch(() => null)).toBeNull();
  expect(await restoring).toMatchObject({ code: 0, output: expect.stringContaining('open') });
  expect(await shell.type(reset)).toMatchObject({ code: 0 });

  const again = await until('a lock', () => client.acquireLock('money', { timeout: 5_000 }).catch(() => undefined));
  expect(again.fencingToken).toBeGreaterThan(held.fencingToken);
  expect(await ledger?.write(again.fencingToken)).not.toBe(0);
  if (ledger !== undefined) expect(await ledger.write(held.fencingToken)).toBe(0);
  await ledger?.close();
  expect(lost).toHaveLength(1);
  expect(await client.createRegister('leader').get()).toMatchObject({ value: 'a' });
  expect(others).toEqual([]);
});
