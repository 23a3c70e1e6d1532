import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { Authority } from '../../support/authority.ts';
import { run } from '../../support/cli.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { freeAddress } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';
import { isPosix } from '../../systems.ts';

const folder = temporaryDirectory({ removedBy: afterAll });
const authority = new Authority();
afterAll(() => authority.remove());
const pathOf = (name: string): string => join(folder.path, name);

/** Another process copies, so that a node in this one keeps its file lock. */
const copy = (from: string, to: string): void => void execFileSync('cp', ['-a', from, to]);

describe.runIf(isPosix)('a clone of a running leader, with TLS', () => {
  let cluster: InProcessCluster;
  let refusal: unknown;
  let isHeld: () => boolean;

  beforeAll(async () => {
    cluster = await InProcessCluster.start({ tls: authority });
    const client = await cluster.connect();
    const handle = await client.acquireLock('job');
    isHeld = () => handle.isHeld;
    await client.createRegister('invoices/last').set('paid', { guard: handle });
    const place = cluster.placeOf(cluster.leader.status().nodeId);
    copy(place.dataDir, pathOf('clone'));
    const options = { ...quick, ...place, listen: await freeAddress(), dataDir: pathOf('clone'), join: true };
    refusal = await Holdfast.open(options).catch((error: unknown) => error);
  });
  afterAll(() => cluster.stop());

  it('is refused, and the cluster goes on with all nodes and holders', async () => {
    expect(refusal).toMatchObject({ code: 'CORRUPT_STORAGE', message: expect.stringContaining('runs on a copy') });
    for (const node of cluster.nodes) await node.createLock('other').use(() => undefined);
    expect(isHeld()).toBe(true);
  });

  it('can be backed up, with a warning, and stays quarantined', async () => {
    const { code, stderr } = await run(['backup', pathOf('clone.jsonl'), '--data-dir', pathOf('clone')]);

    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining('Newer data may exist') });
    expect(readFileSync(pathOf('clone.jsonl'), 'utf8')).toContain('paid');
    expect(readFileSync(pathOf('clone/quarantine/verdict.json'), 'utf8')).toContain('"kind": "copy"');
  });

  it.each([
    ['is damaged as well', (dir: string) => rmSync(join(dir, 'segments'), { recursive: true })],
    [
      'has a verdict without a kind',
      (dir: string) => writeFileSync(join(dir, 'quarantine/verdict.json'), '{"reason":"why"}'),
    ],
  ])('is not backed up if it %s', async (name, change) => {
    copy(pathOf('clone'), pathOf(name));
    change(pathOf(name));

    const { code, stderr } = await run(['backup', pathOf('refused.jsonl'), '--data-dir', pathOf(name)]);

    expect(code).not.toBe(0);
    expect(stderr).toContain('cannot be used as a backup');
  });
});

describe.runIf(isPosix)('a clone of a member of a fleet', () => {
  it('stays a client, also after a restart, and its stop leaves the original a member', async () => {
    const founders = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
    const log: string[] = [];
    const note = (context: object, text: string): void => void log.push(`${JSON.stringify(context)} ${text}`);
    const logger = { debug: note, info: note, warn: note, error: note };
    const open = (nodeId: string, listen: string, dir = nodeId) =>
      Holdfast.open({ join: 'auto', founders, nodeId, listen, dataDir: pathOf(`fleet/${dir}`), logger });
    await using stack = new AsyncDisposableStack();
    const opening = Object.entries({ ...founders, d: await freeAddress() }).map(([id, listen]) => open(id, listen));
    const [a, , , d] = (await Promise.all(opening)).map((each) => stack.use(each));
    const standby = async () => (await a?.members())?.find(({ id, role }) => id === 'd' && role === 'standby')?.address;
    // A node is listed before the leader is linked to it, and only over that link can it answer for itself.
    await expect.poll(() => d?.role).toBe('standby');
    await expect.poll(standby).toBeDefined();
    const before = await standby();
    copy(pathOf('fleet/d'), pathOf('fleet/clone'));

    for (let start = 0; start < 2; start += 1) {
      log.length = 0;
      await using clone = await open('d', await freeAddress(), 'clone');
      await expect.poll(() => log.join()).toContain('this process runs on a copy');
      expect(await clone.createLock('job').use(() => clone.role)).toBe('client');
    }

    expect(log.join()).not.toContain('node d starts');
    expect(readdirSync(pathOf('fleet/clone/quarantine'))).toEqual(['verdict.json']);
    expect(await standby()).toBe(before);
  });
});
