import type { ReleaseOutcome } from '../../../src/session/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import type { Scene } from './faults.ts';

/**
 * D3: events that must cost no lock. The cluster has five voters, and the holder has the lock `x`. Each returns what has
 * gone wrong, if anything.
 */
export const harmless = {
  'stall beside two dead voters': ({ world, holder, stream }) => {
    const { ttlMs, nodeId } = holder.options;
    // A change of nodes could cost the lock by itself.
    const followers = world.cluster.followers().filter((each) => each !== nodeId && each !== holder.server);
    const dead = followers.slice(0, 2);
    for (const each of dead) world.faults.crash(each);
    world.time.advance(ttlMs * stream.between(0.5, 1));
    const stalled = stream.pick(world.cluster.followers().filter((each) => !dead.includes(each)));
    const stallMs = ttlMs * stream.between(3, 5);
    world.faults.stall(stalled, stallMs);
    holder.pool.acquire(waitFor('y'), () => undefined);
    world.time.advance(stallMs + ttlMs);
    return holder.loss?.message;
  },

  'maxHold of another lock at a hanging disk': ({ world, holder, stream }) => {
    const { ttlMs, nodeId } = holder.options;
    const kept = holder.hold;
    holder.acquire('bounded', Math.max(1_000, Math.round(ttlMs * stream.between(0.6, 1.5))));
    world.time.advance(ttlMs / 5);
    world.faults.slowDown(nodeId, 100 * ttlMs);
    world.time.advance(4 * ttlMs);
    return holder.hold?.isHeld === true ? 'maxHold has not ended its hold' : kept?.loss?.message;
  },

  'close after a release': (scene) => {
    const outcome = release(scene, () => scene.holder.pool.close(() => undefined));
    return outcome === 'released' ? undefined : `the release is ${outcome}`;
  },

  'expiry after a release': (scene) => {
    const { world, holder, stream } = scene;
    const { ttlMs } = holder.options;
    if (stream.chance(0.5)) holder.acquire('y', undefined);
    world.faults.isolate(holder.host, ttlMs * stream.between(1.05, 2));
    world.time.advance(ttlMs * stream.between(0, 0.55));
    return release(scene) === 'lost' ? 'the release reports a loss' : undefined;
  },

  'first acquire after a suspend': (scene) => {
    const { world, holder, stream } = scene;
    const { ttlMs } = holder.options;
    if (stream.chance(0.5)) release(scene);
    world.faults.halt('suspend', [holder.background]);
    world.time.advance(2_000 + ttlMs * stream.between(1, 4));
    world.faults.resume([holder.background]);
    let outcome: string | undefined;
    holder.pool.acquire(waitFor('y'), ({ kind }) => {
      outcome = kind;
    });
    world.time.until(() => outcome !== undefined, 60_000, 'the acquire ends');
    return outcome === 'granted' ? undefined : `the acquire has ${outcome}`;
  },
} satisfies Record<string, (scene: Scene) => string | undefined>;

export type HarmlessEvent = keyof typeof harmless;

export const harmlessEvents = Object.keys(harmless) as readonly HarmlessEvent[];

const waitFor = (name: string) => acquireParams({ name, waits: true, limitMs: undefined });

function release({ world, holder }: Scene, then?: () => void): ReleaseOutcome['kind'] | undefined {
  let outcome: ReleaseOutcome['kind'] | undefined;
  holder.hold?.release(({ kind }) => {
    outcome = kind;
  });
  then?.();
  world.time.until(() => outcome !== undefined, 2 * holder.options.ttlMs, 'the release ends');
  return outcome;
}
