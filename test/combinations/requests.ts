import { Mutex } from '../../src/facades/mutex.ts';
import { WebLocks } from '../../src/facades/web-locks.ts';
import type { CompositeHandle, LockHandle, LockProvider, LockRequest, ReentrantOptions } from '../../src/index.ts';
import { type Call, failureOf } from './call.ts';
import { abortCall, checkFailure, makeCall } from './call-rules.ts';
import { close } from './closing.ts';
import type { Hold } from './hold.ts';
import { permitsMax } from './hold-rules.ts';
import { keep, type LossReaction, Work } from './holder.ts';
import type { Process } from './process.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import { isExclusiveLock, type Request, type Target, type Way } from './steps.ts';
import { issueTicket, resolveTicket } from './tickets.ts';

export function namesOf(target: Target): readonly [string, ...string[]] {
  if (target === 'x and rw') return ['x', 'rw'];
  if (isExclusiveLock(target)) return [target];
  return target.includes('permit') ? ['s'] : ['rw'];
}

/** Asks for a lock in one of the ways that the library has. */
export function request(world: ScenarioWorld, process: Process, step: Request): void {
  const { way, target } = step;
  const terms = termsOf(step, process);
  const onLost: LossReaction = (hold) => {
    if (world.isEnding || !process.canAct || step.onLost === undefined) return;
    world.journal.count(`listener for lost: ${step.onLost}`);
    const { onLost: _, ...again } = step;
    if (step.onLost === 'request again') request(world, process, again);
    else if (step.onLost === 'release') hold.end();
    else close(world, process, 0);
  };
  const work = new Work(world, onLost);
  const guard = world.holds.findLast((hold) => hold.process === process && hold.isInUse);
  const call = makeCall(world, process, {
    kind: way,
    names: way === 'partitions' ? ['p'] : namesOf(target),
    terms,
    text: `${way} ${target} ${JSON.stringify(terms)}`,
    limitMs: way === 'try' || terms.timeout === 0 ? terms.timeout || world.ttlMs : terms.timeout,
    start: (started) => {
      if (terms.reentrant) started.enters = enteredBy(world, started);
      if (terms.reentrant) started.mayEnter = justEndedBy(world, started);
      const lost = terms.reentrant ? lostBy(world, started) : [];
      started.followsLoss = lost.length > 0;
      started.followsLostWork = lost.some(({ call, isEnding }) => call.kind === 'use' && !isEnding);
      const start = (): Promise<Outcome> => ways[way]({ world, call: started, target, work, onLost });
      return terms.isScoped && terms.owner !== undefined ? process.provider.withOwner(terms.owner, start) : start();
    },
    resolved: (outcome, ended) => (outcome ? outcome() : work.ended(ended)),
    rejected: (failure, ended) => {
      work.ended(ended);
      resolveTicket(world, ended, failure);
    },
  });
  if (terms.endsWithHold) guard?.signal.addEventListener('abort', () => abortCall(world, call));
}

/** A listener for `lost` can call before the other handles of that hold have been told. */
function enteredBy({ holds }: ScenarioWorld, { process, names, terms }: Call): Hold | undefined {
  const own = holds.filter((hold) => hold.process === process && hold.lock === names[0]);
  const lost = own.filter(({ isLost }) => isLost).map(({ token }) => token);
  return own.findLast((hold) => hold.isInUse && hold.call.terms.owner === terms.owner && !lost.includes(hold.token));
}

/** The owner of a hold goes with its ticket. */
function lostBy({ holds }: ScenarioWorld, { process, names, terms }: Call): readonly Hold[] {
  const own = holds.filter((hold) => hold.process === process && hold.lock === names[0] && !hold.isSettled);
  return own.filter(({ call, isLost }) => isLost && (call.terms.owner === terms.owner || call.kind === 'attach'));
}

/** `use` releases its hold some microtasks after its work has ended. */
function justEndedBy({ holds, now }: ScenarioWorld, { process, names, terms }: Call): Hold | undefined {
  const own = holds.filter((hold) => hold.process === process && hold.lock === names[0]);
  const ended = own.filter((hold) => hold.call.kind === 'use' && hold.endedAtMs === now && !hold.isReleased);
  return ended.findLast((hold) => !hold.isLost && hold.call.terms.owner === terms.owner);
}

/** The options of the step that its way and target allow. */
function termsOf(step: Request, process: Process): Call['terms'] {
  const { kind: _kind, role: _role, onLost: _onLost, way, target, owner, ...extras } = step;
  const terms = { ...extras, ...(owner && { owner: owner === 'shared' ? owner : `${owner}@${process.name}` }) };
  const isPlainLock = isExclusiveLock(target) && ['acquire', 'try', 'use'].includes(way);
  if (!['acquire', 'try', 'use', 'mutex'].includes(way)) delete terms.transfer;
  if (!isPlainLock || terms.transfer || !owner) delete terms.reentrant;
  if (!isPlainLock || terms.transfer || terms.reentrant) delete terms.localHandOff;
  if (['lead', 'tick', 'web lock', 'flight', 'partitions'].includes(way)) {
    for (const name of ['maxHold', 'lockDelay', 'watches'] as const) delete terms[name];
  }
  if (way === 'flight' && step.maxHold !== undefined) terms.maxHold = step.maxHold;
  if (way === 'lead' || way === 'web lock' || way === 'partitions') delete terms.timeout;
  if (way === 'lead') delete terms.isBrief;
  if ((way === 'tick' || way === 'web lock') && !terms.isScoped) delete terms.owner;
  if (way === 'flight' || way === 'partitions') {
    const { owner: localOwner, isScoped, ...others } = terms;
    return isScoped && localOwner !== undefined ? { ...others, localOwner } : others;
  }
  if (terms.owner === undefined) delete terms.isScoped;
  return terms;
}

interface Asking {
  readonly world: ScenarioWorld;
  readonly call: Call;
  readonly target: Target;
  readonly work: Work;
  readonly onLost: LossReaction;
}

/** What the caller does when the call has resolved, if it has not done its work within the call. */
// biome-ignore lint/suspicious/noConfusingVoidType: calls that run a function resolve to its result
type Outcome = (() => void) | void;

const ways: Readonly<Record<Way, (asking: Asking) => Promise<Outcome>>> = {
  acquire: (asking) => lockOf(asking).acquire(optionsOf(asking)).then(keeping(asking)),
  try: (asking) => lockOf(asking).tryAcquire(optionsOf(asking)).then(keeping(asking)),
  use: (asking) => lockOf(asking).use(optionsOf(asking), (handle) => asking.work.run(asking.call, handle)),
  campaign: (asking) => {
    const { call, target } = asking;
    return call.process.provider.createElection(target).campaign('', optionsOf(asking)).then(keeping(asking));
  },
  lead: ({ world, call, target, work }) =>
    call.process.provider.createElection(target).run({
      signal: call.signal,
      owner: call.terms.isScoped ? undefined : call.terms.owner,
      retryDelay: 200,
      lead: (leadership, stop) => work.run(call, leadership, stop),
      onError: (error) => {
        world.calledBack(call.name, 'onError');
        checkFailure(world, call, failureOf(error), false);
      },
    }),
  tick,
  flight: ({ world, call, target, work }) => world.flights.fly(call, target, (handle) => work.run(call, handle)),
  partitions: ({ world, call }) => world.partitions.work(call, () => lastStepOf(world, call)),
  mutex: async (asking) => {
    const { world, call, target, onLost } = asking;
    const mutex = new Mutex(call.process.provider, target);
    const release = await mutex.acquire(optionsOf(asking));
    return () => keep(world, call, release.handle, { onLost, release });
  },
  'web lock': ({ call, target, work }) =>
    new WebLocks(call.process.provider).request(
      'rw',
      { mode: target === 'write' ? 'exclusive' : 'shared', signal: call.signal },
      (lock) => (lock === null ? undefined : work.run(call, lock)),
    ),
};

/** In a process that closes, an `own` with an owner needs one more lock. */
function lastStepOf(world: ScenarioWorld, { process, terms: { localOwner: owner } }: Call): Promise<void> | undefined {
  if (owner === undefined || process.closingSince === undefined || !process.canAct) return undefined;
  return new Promise((resolve) => {
    makeCall(world, process, {
      kind: 'try',
      names: ['y'],
      terms: { owner, timeout: 40, isBrief: true },
      text: 'tries y in own',
      limitMs: 40,
      start: () => process.provider.tryAcquireLock('y', { owner, timeout: 40 }),
      resolved: (handle, call) => {
        if (handle !== null) keep(world, call, handle);
        resolve();
      },
      rejected: () => resolve(),
    });
  });
}

const keeping =
  ({ world, call, onLost }: Asking) =>
  (handle: LockHandle | CompositeHandle | null) =>
  (): void =>
    handle === null ? world.journal.count('lock is busy') : keep(world, call, handle, { onLost });

/** The job `x` runs at least once for each slot, and `y` at most once. Calls alternate between two slots. */
async function tick({ world, call, target, work }: Asking): Promise<void> {
  const { journal, slots } = world;
  const at = target === 'x' ? 'end' : 'start';
  const slot = Date.UTC(2030, 0, 1 + (world.calls.length % 2));
  const seen = slots.get(`${target} ${slot}`) ?? { runs: 0, isDone: false };
  slots.set(`${target} ${slot}`, seen);
  const job = (handle: LockHandle): Promise<void> => {
    seen.runs += 1;
    // A holder that has read the register may begin late, but then its lock is no longer held.
    const isRepeated = at === 'start' ? seen.runs > 1 : seen.isDone && !world.wasDisturbed;
    if (isRepeated) journal.violate('tick-twice', `${call.name} runs a slot that is done`);
    return work.run(call, handle);
  };
  const options = { at, timeout: call.terms.timeout, signal: call.signal } as const;
  const { ran } = await call.process.provider.oncePerTick(target, slot, job, options);
  seen.isDone = true;
  if (!ran) journal.count('slot was done');
  if (at === 'end' && seen.runs === 0)
    journal.violate('tick-skipped', `${call.name} reports a slot as done that never ran`);
}

function optionsOf({ world, call }: Asking): ReentrantOptions {
  const { owner, isScoped, reentrant, localHandOff, maxHold, lockDelay, transfer, timeout, watches } = call.terms;
  return {
    signal: call.signal,
    timeout,
    maxHold,
    lockDelay,
    owner: isScoped ? undefined : owner,
    ...(reentrant && { reentrant }),
    ...(localHandOff && { localHandOff }),
    ...(watches && { onQueued: () => world.calledBack(call.name, 'onQueued') }),
    ...(transfer && { sticky: transfer === 'sticky', secret: issueTicket(world, call).secret, metadata: call.name }),
  };
}

/** The same three calls for each target. */
interface Lock {
  acquire(options: ReentrantOptions): Promise<LockHandle | CompositeHandle>;
  tryAcquire(options: ReentrantOptions): Promise<LockHandle | CompositeHandle | null>;
  use(options: ReentrantOptions, fn: (handle: LockHandle | CompositeHandle) => Promise<void>): Promise<void>;
}

function lockOf({ call, target }: Asking): Lock {
  const provider: LockProvider = call.process.provider;
  if (isExclusiveLock(target)) return provider.createLock(target);
  if (target === 'x and rw') {
    const both: readonly LockRequest[] = [{ lock: 'x' }, { lock: 'rw', mode: 'upgradeable' }];
    return {
      acquire: (options) => provider.acquireAll(both, options),
      tryAcquire: (options) => provider.tryAcquireAll(both, options),
      use: (options, fn) => provider.useAll(both, options, fn),
    };
  }
  if (target === 'one permit' || target === 'two permits') {
    const [semaphore, permits] = [provider.createSemaphore('s', permitsMax), target === 'one permit' ? 1 : 2];
    return {
      acquire: (options) => semaphore.acquire({ ...options, permits }),
      tryAcquire: (options) => semaphore.tryAcquire({ ...options, permits }),
      use: (options, fn) => semaphore.use({ ...options, permits }, fn),
    };
  }
  const lock = provider.createReaderWriterLock('rw');
  const mode = ({ read: 'Read', upgradeable: 'UpgradeableRead', write: 'Write' } as const)[target];
  return {
    acquire: (options) => lock[`acquire${mode}`](options),
    tryAcquire: (options) => lock[`tryAcquire${mode}`](options),
    use: (options, fn) => lock[`use${mode}`](options, fn),
  };
}
