import { expect, it, onTestFinished } from 'vitest';
import { isVoter } from '../../../raft/config.ts';
import { Core } from '../../../raft/core.ts';
import { Membership } from '../../../raft/membership.ts';
import { PeerHealth } from '../../../src/node/health/peer-health.ts';
import { simulateNodes } from './simulate.ts';

/** Any input about this member makes the next call compute afresh, and has no other effect. */
const stranger = 'stranger@0';

/** Unlike a spy, it does not keep its millions of calls. */
function replace<T, K extends keyof T>(prototype: T, name: K, method: T[K]): void {
  const original = prototype[name];
  prototype[name] = method;
  onTestFinished(() => {
    prototype[name] = original;
  });
}

it('skipped flushes, cached voters and pruned peers equal a fresh computation in simulated nodes', async () => {
  const seen = new Set<string>();
  const note = (what: string, isSame: boolean) => seen.add(`${what}: ${isSame ? 'same' : 'different'}`);
  const times = new WeakMap<Core, number>();
  const { step, take } = Core.prototype;
  const { isVoter: isCachedVoter } = Membership.prototype;
  const { forgetFormerMembers } = PeerHealth.prototype;
  replace(Core.prototype, 'step', function (this: Core, input, now) {
    times.set(this, now);
    step.call(this, input, now);
  });
  replace(Core.prototype, 'take', function (this: Core, applyMax) {
    const [effects, now] = [take.call(this, applyMax), times.get(this)];
    if (effects !== undefined || now === undefined) return effects;
    this.step({ kind: 'snapshot-sent', to: stranger, delivered: false }, now);
    note('flush', take.call(this, applyMax) === undefined);
    return undefined;
  });
  replace(Membership.prototype, 'isVoter', function (this: Membership, id) {
    const cached = isCachedVoter.call(this, id);
    note('voters', cached === isVoter(this.configuration, id));
    return cached;
  });
  replace(PeerHealth.prototype, 'forgetFormerMembers', function (this: PeerHealth) {
    forgetFormerMembers.call(this);
    const kept = [...this.all].length;
    this.of(stranger);
    forgetFormerMembers.call(this);
    note('peers', [...this.all].length === kept);
  });

  for (let seed = 1; seed <= 3; seed += 1) expect((await simulateNodes(seed, {})).failure).toBeUndefined();

  expect([...seen].sort()).toEqual(['flush: same', 'peers: same', 'voters: same']);
});
