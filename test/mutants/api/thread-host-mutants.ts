import type { Mutant } from '../mutant.ts';

const directory = { tests: ['test/host/thread/directory-locks.real.test.ts'] };
const order = { tests: ['test/host/thread/remote-calls.test.ts'] };

/** Bugs around the data directory of a node in a worker thread. */
export const threadHostMutants: readonly Mutant[] = [
  {
    id: 'host-early-failure',
    guard: 'a provider learns of a failure that its host has reported before the provider existed',
    in: 'HostInbox',
    find: 'this.#earlyFailure ??= failure',
    plant: 'this.#earlyFailure = undefined',
    killer: { tests: ['test/host/contract/host-inbox.test.ts'] },
  },
  {
    id: 'thread-host-held-lock-as-inherited',
    guard: 'a lock file counts as inherited only if no thread of this process holds its lock',
    in: 'isInheritedLock',
    find: 'hasOpenedItself(database)',
    plant: 'Promise.resolve(false)',
    killer: { tests: ['test/storage/directory/inherited.test.ts'] },
  },
  {
    id: 'thread-host-own-lock',
    guard: 'the application owns the lock of the data directory, so that it outlives the thread',
    in: 'lockFor',
    find: 'settings.application?.lockDirectory',
    plant: 'undefined',
    killer: directory,
  },
  {
    id: 'thread-host-own-shared-lock',
    guard: 'the application also owns the lock of a shared node',
    in: 'SharedNode',
    find: 'attempt: application?.lockDirectory',
    plant: 'attempt: undefined',
    killer: directory,
  },
  {
    id: 'thread-host-early-unlock',
    guard: 'the directory of a thread that has thrown stays locked until its last write has ended',
    in: 'ThreadHost',
    find: '    this.#disconnect(failure);',
    plant: '    this.#disconnect(failure);\n    void this.#locks.unlockAll();',
    killer: directory,
  },
  {
    id: 'thread-host-unlock-at-close',
    guard: 'close does not unlock the directory of a thread that can still write',
    in: 'ThreadHost',
    find: '    this.#release();',
    plant: '    this.#release();\n    await this.#locks.unlockAll();',
    killer: directory,
  },
  {
    id: 'thread-host-never-unlocked',
    guard: 'the directory of a thread that has died is unlocked without a call of close',
    in: 'ThreadHost',
    find: 'await this.#locks.unlockAll();',
    plant: '',
    killer: directory,
  },
  {
    id: 'thread-host-unsent-end',
    guard: 'the thread sends the end of sessions before it asks for the directory to be unlocked',
    in: 'RemoteCalls',
    find: 'this.#deps.gateway.flush();',
    plant: '',
    killer: order,
  },
  {
    id: 'thread-host-unread-end',
    guard: 'the application reads the end of its sessions before it unlocks the directory',
    in: 'RemoteCalls',
    find: 'gateway.catchUp();',
    plant: '',
    killer: order,
  },
];
