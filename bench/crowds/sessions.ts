import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { HoldfastNode } from 'holdfast';
import { until } from '../clock.ts';
import { LightSessions } from '../disk/light-sessions.ts';
import { adopt } from '../processes/children.ts';
import { many } from '../table/many.ts';
import type { PartSettings } from './messages.ts';
import { countText, cpuUsDuring, type OpenRows, openNode, type Row, scaled, sessionTtl } from './row.ts';

/** A node with many sessions. Each holds a lock of its own, and waits for `report`, which the node holds. */
interface Site {
  readonly node: HoldfastNode;
  readonly endpoints: readonly string[];
  readonly sessions: number;
}

const token = 'the-secret-of-the-benchmark';

/** What operators use to look at a cluster. A command's time includes the start of its process. */
export const sessionRows: OpenRows = async (settings) => {
  const sites = [await openSite(settings, 2_000), await openSite(settings, 20_000)] as const;
  const { serveUi }: typeof import('holdfast/dashboard') = await import(
    pathToFileURL(join(settings.root, 'dist/src/dashboard/index.js')).href
  );
  const row = (name: string, time: (site: Site) => Promise<number>): Row => ({
    name,
    sides: [`${countText(sites[0].sessions)} sessions`, `${countText(sites[1].sessions)} sessions`],
    time: (side) => time(sites[side]),
  });
  const command = (expected: string, ...args: readonly string[]): Row =>
    row(`holdfast ${args.join(' ')}`, ({ endpoints }) =>
      cpuUsDuring(async () => {
        const program = [join(settings.root, 'dist/src/cli/main.js'), ...args, '--endpoints', endpoints.join()];
        const running = promisify(execFile)(process.execPath, program, { maxBuffer: 2 ** 28 });
        adopt(running.child);
        assert.ok((await running).stdout.includes(expected));
      }),
    );
  /** A dashboard keeps its answers for some seconds, so each sample has a new one. */
  const page = (name: string, path: string, expected: string, isOpen: boolean): Row =>
    row(`dashboard, ${name}`, async ({ node }) => {
      await using server = await serveUi(node, { listen: '127.0.0.1:0', token });
      const ask = (): Promise<void> => askDashboard(server.url, path, expected);
      if (!isOpen) return await cpuUsDuring(ask);
      await ask();
      return (await cpuUsDuring(() => many(10, 1, ask))) / 10;
    });
  return [
    row('sessions()', ({ node, sessions }) =>
      cpuUsDuring(async () => assert.equal((await node.sessions()).sessions.length, sessions + 1)),
    ),
    command('light', 'sessions'),
    command('light', 'sessions', '--json'),
    command('1 node checked', 'doctor'),
    page('first overview', 'overview', 'health', false),
    page('first page of sessions', 'sessions', 'light', false),
    page('further searches for sessions', 'sessions?search=light', 'light', true),
    page('first page of locks', 'locks', 'job/', false),
    page('further pages of locks', 'locks', 'job/', true),
    page('further views of the long queue', 'lock?name=report', 'light', true),
    page('the locks of one session', 'session-locks?session=1', 'report', false),
  ];
};

async function openSite(settings: PartSettings, count: number): Promise<Site> {
  const { node, endpoints } = await openNode(settings);
  const sessions = scaled(settings, count);
  await node.acquireLock('report');
  await new LightSessions(endpoints).openSilent(sessions, sessionTtl, (id) => [`job/${id}`, 'report']);
  await until('all requests', async () => (await node.inspect('report')).waiting === sessions);
  return { node, endpoints, sessions };
}

async function askDashboard(url: string, path: string, expected: string): Promise<void> {
  const headers = { authorization: `Basic ${btoa(`:${token}`)}` };
  const text = await (await fetch(`${new URL(url).origin}/api/${path}`, { headers })).text();
  assert.ok(text.includes(expected), text);
}
