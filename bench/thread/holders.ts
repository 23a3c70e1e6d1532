import { nowMs, sleepUntil } from '../clock.ts';
import { demanded, type Line } from '../lines.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import { type Part, withCluster } from './part.ts';
import type { Sizes } from './sizes.ts';

/** Time for the waiter to be queued before the holder blocks. */
const leadMs = 500;

/** Time for the leader to notice that a TTL has passed, and to grant the lock. */
const grantMs = 500;

/** A holder whose lock a waiter has asked for. */
interface Holding {
  readonly holder: LoadProcess;
  readonly name: string;
  /** When the holder is to block. */
  readonly fromMs: number;
  /** When the waiter got the lock. Never, if it has given up. */
  readonly grantedAt: Promise<number>;
}

type Case = (holding: Holding, sizes: Sizes['holders']) => Promise<Line>;

/** Holders with `maxEventLoopBlock` that compute, are killed, or hang: three nodes and three clients, all at once. */
export const holders: Part = (run) => {
  const sizes = run.sizes.holders;
  const options = { thread: true, maxEventLoopBlock: sizes.limitMs };
  return withCluster(run, { options: { ...options, sessionTtl: sizes.ttlMs } }, async (deployment) => {
    run.say(`holders: waiting for ${seconds(sizes.limitMs + sizes.ttlMs)}`);
    const [waiter, leader] = await Promise.all([deployment.at('remote'), deployment.leader()]);
    // The leader is not the one that is killed, because a new leader would start the TTL again.
    const nodes = [leader, ...deployment.three.filter((node) => node !== leader)];
    const clients = await Promise.all(nodes.map(() => deployment.holder({ ttlMs: sizes.ttlMs, options })));
    const play = async (holder: LoadProcess | undefined, kind: string, what: Case): Promise<Line> => {
      if (holder === undefined) throw new Error('each case needs a holder of its own');
      const name = `bench/holder/${holder.pid}`;
      await holder.ask('take', { name });
      const grantedAt = waiter.ask('take', { name }, hangMsOf(sizes)).then(
        ({ grantedAtMs }) => grantedAtMs,
        () => Number.POSITIVE_INFINITY,
      );
      const line = await what({ holder, name, fromMs: nowMs() + leadMs, grantedAt }, sizes);
      return { ...line, figure: `a ${kind} ${line.figure}` };
    };
    const cases = [computes, isKilled, hangs];
    const lines = await Promise.all(
      cases.flatMap((what, at) => [play(nodes[at], 'node', what), play(clients[at], 'client', what)]),
    );
    await waiter.stop();
    // A process that hangs cannot close.
    await Promise.all(nodes.map((node) => node.kill()));
    return lines;
  });
};

const computes: Case = async ({ holder, name, fromMs, grantedAt }, { computeMs, limitMs, ttlMs }) => {
  const atOnce = await holder.ask('block', { fromMs, untilMs: fromMs + computeMs });
  // A loss could also show only after the loop has turned again.
  await sleepUntil(nowMs() + ttlMs);
  const later = await holder.ask('lost', {});
  const releasedAt = nowMs();
  const isHeld = atOnce.lost + later.lost === 0;
  if (isHeld) await holder.ask('drop', { name });
  const isKept = isHeld && (await grantedAt) > releasedAt;
  return {
    figure: `computes for ${seconds(computeMs)}`,
    measured: isKept ? 'kept' : 'lost',
    target: demanded('kept', isKept),
    detail: `TTL ${seconds(ttlMs)}, maxEventLoopBlock ${seconds(limitMs)}`,
  };
};

const isKilled: Case = async (holding, sizes) => {
  hang(holding, sizes);
  // By then only the heartbeats of the thread keep the session alive.
  await sleepUntil(holding.fromMs + 1.5 * sizes.ttlMs);
  const killedAt = nowMs();
  await holding.holder.kill();
  const freeMs = (await holding.grantedAt) - killedAt;
  const latestMs = sizes.ttlMs + grantMs;
  return {
    figure: 'is killed while it computes: free after',
    measured: seconds(freeMs),
    target: demanded(`up to ${seconds(latestMs)}`, freeMs > 0 && freeMs <= latestMs),
  };
};

const hangs: Case = async (holding, sizes) => {
  hang(holding, sizes);
  const freeMs = (await holding.grantedAt) - holding.fromMs;
  const { limitMs, ttlMs } = sizes;
  return {
    figure: 'hangs: free after',
    measured: seconds(freeMs),
    target: demanded(
      `${limitMs / 1_000} to ${seconds(limitMs + ttlMs)}`,
      freeMs >= limitMs && freeMs <= limitMs + ttlMs,
    ),
  };
};

/** The holder is killed before it answers. */
function hang({ holder, fromMs }: Holding, sizes: Sizes['holders']): void {
  holder.ask('block', { fromMs, untilMs: fromMs + hangMsOf(sizes) }).catch(() => undefined);
}

/** Far beyond what is allowed, but not for ever: a process that hangs would outlive a benchmark that is killed. */
const hangMsOf = ({ limitMs, ttlMs }: Sizes['holders']): number => limitMs + 3 * ttlMs;

const seconds = (ms: number): string => `${Number((ms / 1_000).toFixed(2))} s`;
