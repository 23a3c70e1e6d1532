import type { Host } from '../host.ts';
import { leaderOf } from '../hosts.ts';
import type { FaultControl } from '../shim.ts';
import type { FaultContext, FaultResult } from './fault.ts';

const failures = ['slow', 'hang', 'fail-once', 'full'] as const;

/** The time in which a node must notice that its disk fails. */
const noticeMs = 3_000;

const pollMs = 50;

/** Makes the disk of a node slow, hanging, failing or full. A node that had to stop is restarted on a working disk. */
export async function disk(context: FaultContext): Promise<FaultResult> {
  const { cluster, random, history } = context;
  const host = (random.chance(0.5) ? await leaderOf(cluster) : undefined) ?? random.pick(cluster.nodes);
  const { orders } = host;
  if (orders === undefined) return { what: 'disk: no shim', acted: false };
  const failure = random.pick(failures);
  const before = orders.diskHits;
  history.fault('disk', 'start', host.name);
  await inject(failure, context, { host, orders });
  const acted = orders.diskHits > before;
  await recover(context, host, orders);
  history.fault('disk', 'stop', host.name);
  return { what: `disk: ${failure}`, acted };
}

async function inject(
  failure: (typeof failures)[number],
  context: FaultContext,
  { host, orders }: { readonly host: Host; readonly orders: FaultControl },
): Promise<void> {
  const { random, rest } = context;
  switch (failure) {
    case 'slow':
      orders.slowSyncs(random.int(50, 700));
      return await rest(random.logUniform(500, 3_000));
    case 'hang':
      orders.hangSyncs();
      return await rest(random.logUniform(500, 4_000));
    case 'fail-once':
      return await untilItStops(context, host, () => orders.failOneSync());
    case 'full':
      return await untilItStops(context, host, () => orders.fillDisk());
    default:
      failure satisfies never;
  }
}

async function untilItStops({ rest }: FaultContext, host: Host, order: () => void): Promise<void> {
  host.mayFail = true;
  order();
  for (let waited = 0; waited < noticeMs && !host.hasFailed; waited += pollMs) await rest(pollMs);
}

/** A node whose disk failed gets a new process, even if it has not stopped yet. */
async function recover({ random, rest }: FaultContext, host: Host, orders: FaultControl): Promise<void> {
  if (!host.mayFail) return orders.healDisk();
  await rest(random.int(0, 1_000));
  await host.kill();
  orders.healDisk();
  host.start();
}
