import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withoutSlowStarts } from '../slow-starts.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/waiting.ts';
import { project } from './install.ts';
import { Process } from './process.ts';
import { bun, deno } from './runtimes.ts';

const pinned = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')).optionalDependencies;

const leaderOf = (nodes: readonly Process[]): Promise<Process> =>
  until('a leader', async () => {
    const roles = await Promise.all(nodes.map((node) => node.ask('role')));
    return nodes[roles.indexOf('leader')];
  });

it.for([bun, deno])(
  'on $name, locks survive a killed leader and a restart from disk, and all processes exit',
  async (runtime) => {
    const directory = temporaryDirectory({ removedBy: onTestFinished });
    const members = Object.fromEntries((await freePorts(3)).map((port, at) => [`n${at}`, `127.0.0.1:${port}`]));
    const startNodes = (): readonly Process[] =>
      Object.entries(members).map(
        ([nodeId, listen]) =>
          new Process(runtime, 'open', { nodeId, listen, members, dataDir: join(directory.path, nodeId) }),
      );
    const tokens: unknown[] = [];

    const nodes = startNodes();
    for (const node of nodes) tokens.push(await node.ask('use x'));
    const client = new Process(runtime, 'connect', { endpoints: Object.values(members), sessionTtl: 120_000 });
    expect(await client.ask('version')).toBe(pinned[runtime.source]);
    expect(await client.ask('isLoadedOnce')).toBe(true);
    const kept = await client.ask('hold kept');

    const leader = await leaderOf(nodes);
    await leader.kill();
    tokens.push(await client.ask('use x'));
    for (const node of nodes.filter((one) => one !== leader)) expect(await node.ask('isFree kept')).toBe(false);

    await Promise.all(nodes.map((node) => node.kill()));
    const restarted = startNodes();
    for (const node of restarted) expect(await node.ask('holder kept')).toBe(kept);
    await client.ask('release kept');
    for (const user of [...restarted, client]) tokens.push(await user.ask('use x'));
    expect(await restarted[0]?.ask('isFree kept')).toBe(true);

    expect(tokens).toEqual([...new Set(tokens.map(Number))].sort((one, other) => one - other));
    for (const user of [client, ...restarted]) {
      const { code, stderr } = await user.close();
      expect({ code, stderr: withoutSlowStarts(stderr) }).toEqual({ code: 0, stderr: '' });
    }
  },
);
