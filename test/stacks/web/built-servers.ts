import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Holdfast, type HoldfastProvider } from 'holdfast';
import { expect, onTestFinished } from 'vitest';
import { document } from '../../docs/markdown.ts';
import type { UserProject } from '../../runtimes/user-project.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';
import { runToEnd, type Subprocess } from '../../support/subprocess.ts';
import { answers, expectLockedRoute, type Files, filesOf, printed, shipAt, whileRunning } from './recipes.ts';

/** Builds do not follow links out of their project, so such a project has the dependencies of Holdfast itself. */
export function installForBuilds(project: UserProject): void {
  project.install();
  rmSync(join(project.path, 'node_modules/holdfast/node_modules'), { recursive: true });
}

/** Without `CI` and `TEST`, which switch off the graceful stop of Nitro. */
export const env = { PATH: process.env['PATH'], NEXT_TELEMETRY_DISABLED: '1', DO_NOT_TRACK: '1' };
export const listening = (port: number) => ({ ...env, HOST: '127.0.0.1', HOSTNAME: '127.0.0.1', PORT: `${port}` });

export async function build(args: readonly string[], cwd: string): Promise<void> {
  const { code, stdout, stderr } = await runToEnd(args, { cwd, env });
  expect(code, stdout + stderr).toBe(0);
}

/** Three members, of which this process runs two. The variables make a server the third. */
export async function twoOfThree(): Promise<{ readonly node: HoldfastProvider; readonly variables: Files }> {
  const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const members = { a, b, c };
  const { path } = temporaryDirectory({ removedBy: onTestFinished });
  const open = async (nodeId: 'a' | 'b'): Promise<HoldfastProvider> => {
    const node = await Holdfast.open({
      nodeId,
      listen: members[nodeId],
      members,
      dataDir: join(path, nodeId),
      waitForLeader: false,
    });
    onTestFinished(() => node.close());
    return node;
  };
  const [node] = await Promise.all([open('a'), open('b')]);
  const variables = {
    HOLDFAST_NODE_ID: 'c',
    HOLDFAST_LISTEN: c,
    HOLDFAST_MEMBERS: `a=${a},b=${b},c=${c}`,
    HOLDFAST_DATA_DIR: join(path, 'c'),
  };
  return { node, variables };
}

/** Moves what Nitro has built out of the project, so that it finds only the packages that the build has copied. */
export function movedOutput(folder: string): string {
  const output = join(temporaryDirectory({ removedBy: onTestFinished }).path, 'output');
  renameSync(join(folder, '.output'), output);
  return output;
}

/** The `locks.ts` with an embedded node, which other recipes take from that of Next.js. */
export const locksFile = filesOf(document('docs/nextjs.md'))['locks.ts'] ?? '';

/** For `application`: makes the hourly task of Nitro's recipe run each second, and print its slot. */
export const everySecond: Files = {
  '0 * * * *': '* * * * * *',
  '3_600_000': '1_000',
  'slot, writeReport': "slot, () => console.log('report ' + slot)",
};

/** The numbers that the server has printed after this word. */
export const slotsOf = (server: Subprocess, word: string): number[] =>
  server.out.filter((line) => line.startsWith(`${word} `)).map((line) => Number(line.slice(word.length)));

/** The server, whose node is a member beside `node`, locks its route. At SIGTERM it finishes a request, and exits. */
export async function expectFinishedRequest(server: Subprocess, port: number, node: HoldfastProvider): Promise<void> {
  await node.createLock('ready').use(() => undefined);
  await expectLockedRoute(server, port);
  const request = shipAt(port, '7');
  await printed(server, 'begins order 7');

  server.signal('SIGTERM');
  await whileRunning(server, 'the end of its listener', async () => !(await answers(port)));
  server.child.stdin?.end('order 7\n');

  expect(await (await request).json()).toEqual({ shipped: '7' });
  expect(await server.end()).toBe(0);
  expect(server.out).toContain('ends order 7 under its lock');
  expect((await node.inspect('orders/7')).holders).toEqual([]);
}
