import type { HoldfastClient, LockHandle } from 'holdfast';
import { dashboardAt, libraryAt } from '../adapters/holdfast.ts';
import { nowMs } from '../clock.ts';
import { medianLine } from '../lines.ts';
import { median } from '../statistics.ts';
import { figureText } from '../text-table.ts';
import type { Cluster } from './cluster.ts';
import { attempted, countText, type Run, repeated } from './part.ts';
import { urlOf } from './service.ts';

const dashboardPaths = {
  overview: 'api/overview',
  locks: 'api/locks',
  'search for sessions': 'api/sessions?search=light',
} as const;

/** Gives the dashboard a holder and a waiter to show. That takes a session, so the cluster must not be at its limit. */
export async function makeWait(client: HoldfastClient): Promise<LockHandle> {
  const handle = await client.acquireLock('shown');
  // It rejects when the client closes.
  client.acquireLock('shown').catch(() => undefined);
  return handle;
}

/** Times what operators ask. It asks from this process, so that a long answer delays no heartbeat in a generator. */
export async function timeQueries(run: Run, cluster: Cluster, client: HoldfastClient, title: string): Promise<void> {
  const metrics = urlOf((await cluster.leader()).ports[1], '/metrics');
  const queries: Readonly<Record<string, () => Promise<string>>> = {
    status: async () => `${(await client.status()).members.length} members`,
    '/metrics of the leader': () => sizeOf(metrics),
    listing: async () => `${countText((await client.sessions()).sessions.length)} listed`,
  };
  for (const [name, query] of Object.entries(queries)) {
    await attempted(run, `${title}: ${name}`, async () => {
      let detail = '';
      const times = await repeated(run.sizes.rounds, () =>
        msOf(async () => {
          detail = await query();
        }),
      );
      run.report({ ...medianLine(`${title}: ${name} [ms]`, times), detail });
    });
  }
  for (const [name, path] of Object.entries(dashboardPaths)) {
    const figure = `${title}: dashboard, ${name}`;
    await attempted(run, figure, () => timeDashboard(run, cluster, { figure, path }));
  }
}

/** Each sample has a new dashboard and client, because a dashboard remembers what it has read, and goes on reading. */
async function timeDashboard(
  run: Run,
  { endpoints }: Cluster,
  { figure, path }: { readonly figure: string; readonly path: string },
): Promise<void> {
  const [{ Holdfast }, { serveUi }] = [await libraryAt(run.root), await dashboardAt(run.root)];
  const samples = await repeated(run.sizes.rounds, async () => {
    await using client = await Holdfast.connect({ endpoints });
    const dashboard = await serveUi(client, { listen: '127.0.0.1:0' });
    const ask = (): Promise<number> => msOf(() => sizeOf(new URL(path, dashboard.url)));
    try {
      return { firstMs: await ask(), nextMs: await ask() };
    } finally {
      await dashboard.close();
    }
  });
  const [first, next] = [samples.map(({ firstMs }) => firstMs), samples.map(({ nextMs }) => nextMs)];
  run.report({ ...medianLine(`${figure}, first answer [ms]`, first), detail: `the next ${figureText(median(next))}` });
}

async function msOf(work: () => Promise<unknown>): Promise<number> {
  const startedAt = nowMs();
  await work();
  return nowMs() - startedAt;
}

async function sizeOf(url: string | URL): Promise<string> {
  const response = await fetch(url);
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} answered with ${response.status}: ${text}`);
  return `${countText(text.length)} bytes`;
}
