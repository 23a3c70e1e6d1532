import type { HoldfastClient, LockHandle } from 'holdfast';
import { dashboardAt, libraryAt } from '../adapters/holdfast.ts';
import { nowMs } from '../clock.ts';
import { attempt, type Report } from '../suite.ts';
import type { Cluster } from './cluster.ts';
import { type ClientsRun, repeated } from './part.ts';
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
export async function timeQueries(
  run: ClientsRun,
  cluster: Cluster,
  client: HoldfastClient,
  report: Report,
): Promise<void> {
  const metrics = urlOf((await cluster.leader()).ports[1], '/metrics');
  const queries: Readonly<Record<string, () => Promise<unknown>>> = {
    'status()': () => client.status(),
    '/metrics of the leader': () => download(metrics),
    'sessions()': () => client.sessions(),
  };
  for (const [name, query] of Object.entries(queries)) {
    await attempt(run, name, async () => report(name, 'ms', ...(await repeated(run.sizes.rounds, () => msOf(query)))));
  }
  for (const [name, path] of Object.entries(dashboardPaths)) {
    await attempt(run, `dashboard, ${name}`, async () => {
      const samples = await timeDashboard(run, cluster, path);
      report(`dashboard, ${name}, first answer`, 'ms', ...samples.map(({ firstMs }) => firstMs));
      report(`dashboard, ${name}, next answer`, 'ms', ...samples.map(({ nextMs }) => nextMs));
    });
  }
}

/** Each sample has a new dashboard and client, because a dashboard remembers what it has read, and goes on reading. */
async function timeDashboard(
  run: ClientsRun,
  { endpoints }: Cluster,
  path: string,
): Promise<readonly { readonly firstMs: number; readonly nextMs: number }[]> {
  const [{ Holdfast }, { serveUi }] = [await libraryAt(run.root), await dashboardAt(run.root)];
  return await repeated(run.sizes.rounds, async () => {
    await using client = await Holdfast.connect({ endpoints });
    const dashboard = await serveUi(client, { listen: '127.0.0.1:0' });
    const secret = new URLSearchParams(new URL(dashboard.url).hash.slice(1)).get('token');
    const headers = { authorization: `Basic ${btoa(`:${secret}`)}` };
    const ask = (): Promise<number> => msOf(() => download(new URL(path, dashboard.url), headers));
    try {
      return { firstMs: await ask(), nextMs: await ask() };
    } finally {
      await dashboard.close();
    }
  });
}

async function msOf(work: () => Promise<unknown>): Promise<number> {
  const startedAt = nowMs();
  await work();
  return nowMs() - startedAt;
}

async function download(url: string | URL, headers: Readonly<Record<string, string>> = {}): Promise<void> {
  const response = await fetch(url, { headers });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} answered with ${response.status}: ${text}`);
}
