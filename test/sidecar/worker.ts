import type { Scene, SimulatedSidecar } from './scene.ts';

/** One use of locks by a caller that follows the manual. */
export interface Job {
  readonly request: { readonly locks: readonly object[]; readonly timeout?: number; readonly ttl?: number };
  /** The pause before each renewal. */
  readonly pausesMs: readonly number[];
}

/** Acquires, renews and releases. Once `connection` is aborted, the caller is dead and sends nothing more. */
export async function runJob(
  scene: Scene,
  sidecar: SimulatedSidecar,
  job: Job,
  connection: AbortController,
): Promise<void> {
  const isDead = () => connection.signal.aborted;
  if (isDead()) return;
  const { status, id } = await sidecar.acquire(job.request, connection);
  if (status !== 201) return;
  for (const ms of job.pausesMs) {
    await scene.cluster.advance(ms);
    if (isDead()) return;
    const { status, reason } = await sidecar.renew(id);
    if (status !== 410) continue;
    // Its other locks are still promised to it, so it may take its time to stop.
    if (reason === 'forced') await scene.cluster.advance(12_000);
    break;
  }
  await scene.cluster.advance(1);
  if (!isDead()) await sidecar.release(id);
}
