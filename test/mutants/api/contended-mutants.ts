import type { Mutant } from '../mutant.ts';

const watches = { tests: ['test/node/requests/contention-watches.test.ts'] };
const nodes = { tests: ['test/node/requests/contended.test.ts'] };
const handles = { tests: ['test/api/locks/contended.test.ts'] };
const clients = { tests: ['test/client/remote-gateway.long.test.ts'] };

/** Bugs of the event `contended`. */
export const contendedMutants: readonly Mutant[] = [
  {
    id: 'contended-by-own-upgrade',
    guard: 'an upgrade is no contention for its own hold',
    in: 'TableReader',
    find: 'const next = hold.pendingUpgrade === undefined ? head : head?.behind;',
    plant: 'const next = head;',
    killer: watches,
  },
  {
    id: 'contended-upgrade-hides-the-others',
    guard: 'the waiters behind an upgrade arrived before it',
    in: 'TableReader',
    find: 'const first = Math.min(next.arrival, next.behind?.arrival ?? next.arrival);',
    plant: 'const first = next.arrival;',
    killer: watches,
  },
  {
    id: 'contended-is-told-of-the-hold-of-another',
    guard: 'a session may watch only its own holds',
    in: 'TableReader',
    find: 'hold === undefined || hold.lock.name !== name',
    plant: 'hold === undefined',
    killer: watches,
  },
  {
    id: 'contended-grant-is-not-looked-at',
    guard: 'a lagging node reports contention once it has applied the grant',
    in: 'ContentionWatches',
    find: "      case 'granted':\n        return this.#checkSoon(event);\n",
    plant: "      case 'granted':\n        return;\n",
    killer: watches,
  },
  {
    id: 'contended-snapshot-is-not-looked-at',
    guard: 'a waiter that arrives inside a snapshot is reported',
    in: 'Replica',
    find: '    watches.checkAll();\n',
    plant: '',
    killer: nodes,
  },
  {
    id: 'contended-late-end-takes-the-watches-along',
    guard: 'a stream that ends late does not remove the watches of its successor',
    in: 'Runtime',
    find: 'if (this.#pendingRequests.listenerOf(session) === listener) this.#watches',
    plant: 'this.#watches',
    killer: nodes,
  },
  {
    id: 'contended-watch-is-not-renewed',
    guard: 'a client registers its watches again at another node',
    in: 'RemoteGateway',
    find: "    for (const hold of session.watched.values()) this.#connection.send({ kind: 'watch-hold', session: id, hold });\n",
    plant: '',
    killer: clients,
  },
  {
    id: 'contended-release-goes-on-watching',
    guard: 'a release ends the watch',
    in: 'Grant',
    find: '    this.unwatch(view);\n',
    plant: '',
    killer: handles,
  },
  {
    id: 'contended-last-entry-ends-the-watch-of-all',
    guard: 'a hold that was entered twice is watched while one of its handles listens',
    in: 'Grant',
    find: ' || this.#watchers.size > 0) return;',
    plant: ') return;',
    killer: handles,
  },
  {
    id: 'contended-upgrade-keeps-its-old-watch',
    guard: 'after an upgrade the hold is watched under its new token',
    in: 'Grant',
    find: "    if (isWatched) this.#tellGateway('watchHold');\n",
    plant: '',
    killer: handles,
  },
  {
    id: 'enqueue-delay-without-end',
    guard: 'a delayed acquire is proposed in time',
    in: 'EnqueueDelay',
    find: '      this.#deps.wake();\n',
    plant: '',
    killer: { tests: ['test/node/leader/enqueue-delay.test.ts'] },
  },
];
