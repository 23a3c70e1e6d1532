import type { Mutant } from '../mutant.ts';

const losses = { tests: ['test/api/locks/reported-losses.test.ts'] };
const waiting = { tests: ['test/api/provider/waiting-calls.long.test.ts'] };
const context = { tests: ['test/api/async-context.real.test.ts'] };
const misplaced = { tests: ['test/api/misplaced-options.test.ts'] };

/** Bugs of public calls that hide a loss, mix up callers, or go on after their end. */
export const callMutants: readonly Mutant[] = [
  {
    id: 'lead-in-the-context-of-another-caller',
    guard: 'lead does not enter the reentrant locks of the owner that woke the node',
    in: 'checkRunOptions',
    find: 'lead: bindContext(lead),',
    plant: 'lead,',
    killer: context,
  },
  {
    id: 'late-listener-misses-the-loss',
    guard: 'a listener that is added after the loss is called',
    in: 'HandleEmitter',
    find: "this.listeners.emitForGood('lost', [error]);",
    plant: "this.listeners.emit('lost', [error]);",
    killer: losses,
  },
  {
    id: 'loss-forgotten-after-a-release',
    guard: 'use rejects with a loss that a release within its function has met',
    in: 'runWhileHeld',
    find: '  if (loss !== undefined) throw afterEffect(loss);\n',
    plant: '',
    killer: losses,
  },
  {
    id: 'web-lock-callback-after-the-loss',
    guard: 'the callback of a web lock does not start without the lock',
    in: 'WebLocks',
    find: 'if (loss !== undefined) throw loss;',
    plant: '',
    killer: losses,
  },
  {
    id: 'loss-without-a-look-at-the-clock',
    guard: 'work does not begin if the event loop was blocked past the deadline of its lock',
    in: 'LockHandle',
    find: 'this.#hold.isHeld ? undefined : (this.#hold.loss ?? this.#lossAtRelease)',
    plant: 'this.#hold.loss ?? this.#lossAtRelease',
    killer: losses,
  },
  {
    id: 'tick-begins-in-doubt',
    guard: 'a scheduled job begins only while its lock is certainly held',
    in: 'oncePerTick',
    find: 'while (!handle.isHeld) await restInDoubt(handle, parts.clock);',
    plant: 'if (!handle.isHeld) handle.signal.throwIfAborted();',
    killer: { tests: ['test/testing/tick-losses.long.test.ts'] },
  },
  {
    id: 'mutex-in-doubt-stays-held',
    guard: 'a mutex is released also after a jump of the clock',
    in: 'releaserOf',
    find: '() => handle.release()',
    plant: 'async () => (handle.isHeld ? handle.release() : undefined)',
    killer: losses,
  },
  {
    id: 'signal-hides-the-loss-from-release',
    guard: 'a release with an aborted signal reports a known loss',
    in: 'awaitRelease',
    find: 'handle.loss ?? ',
    plant: '',
    killer: waiting,
  },
  {
    id: 'administration-goes-on-after-its-end',
    guard: 'a change of the cluster sends nothing after it was cancelled',
    in: 'ClusterCalls',
    find: 'call.abort();',
    plant: '',
    killer: waiting,
  },
  {
    id: 'misplaced-options-are-dropped',
    guard: 'a lock is not taken without the lock delay that was passed to createLock',
    in: 'denySurplusOptions',
    find: 'hasSurplusObject(given, declared)',
    plant: 'false',
    killer: misplaced,
  },
  {
    id: 'misplaced-tokens-are-dropped',
    guard: 'a fence does not start empty if it gets its former tokens in place of its options',
    in: 'checkOptionNames',
    find: 'foreign !== undefined',
    plant: 'false',
    killer: misplaced,
  },
  {
    id: 'level-hold-without-admin',
    guard: 'only an administrator holds or frees the feature level',
    in: 'needsOf',
    find: '.map(withLevelHold)',
    plant: '',
    killer: { tests: ['test/security/message-permissions.test.ts'] },
  },
];
