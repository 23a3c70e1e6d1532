import type { Mutant } from '../mutant.ts';

const fencing = { tests: ['test/fencing'] };
const facades = { tests: ['test/facades'] };
const testing = { tests: ['test/testing/faults.long.test.ts', 'test/testing/test-cluster.real.test.ts'] };

/** Bugs of the other package entries: fencing, facades and test clusters. */
export const packageEntryMutants: readonly Mutant[] = [
  {
    id: 'fence-lower',
    guard: 'a fence refuses a token below the highest that it has seen',
    in: 'Fence',
    find: 'token < highestSeen',
    plant: 'token < 0',
    killer: fencing,
  },
  {
    id: 'fence-full',
    guard: 'a fence that is full refuses new resources',
    in: 'Fence',
    find: 'this.#seen.size >= this.#resourcesMax',
    plant: 'false',
    killer: fencing,
  },
  {
    id: 'sql-update',
    guard: 'a guarded update changes no row that has seen a higher token',
    in: 'guardedUpdate',
    find: "[...conditions, guard].join(' AND ')",
    plant: "[...conditions, guard].join(' OR ')",
    killer: fencing,
  },
  {
    id: 'sql-upsert',
    guard: 'a guarded upsert changes no row that has seen a higher token',
    in: 'guardedUpsert',
    find: ', 0) <= excluded.',
    plant: ', 0) >= 0 OR 0 < excluded.',
    killer: fencing,
  },
  {
    id: 'sql-quotes',
    guard: 'a quote in a name does not end it',
    in: 'Writer',
    find: 'identifier.replaceAll(quote, quote + quote)',
    plant: 'identifier',
    killer: fencing,
  },
  {
    id: 'http-strict',
    guard: 'a token in a header is a decimal number and nothing else',
    in: 'readFencingToken',
    find: '/^[1-9][0-9]{0,15}$/',
    plant: '/./',
    killer: fencing,
  },
  {
    id: 'web-lost',
    guard: 'a web lock that is lost rejects at once',
    in: 'holding',
    find: "handle.on('lost', (error) => reject(stolen(afterEffect(error))));",
    plant: '',
    killer: facades,
  },
  {
    id: 'mutex-cancel',
    guard: 'a cancelled mutex rejects its waiters',
    in: 'Mutex',
    find: 'this.#waiting.add(controller);',
    plant: '',
    killer: facades,
  },
  {
    id: 'time-breath',
    guard: 'virtual time advances only after pending promise reactions have run',
    in: 'VirtualTimeControl',
    find: '      await yieldToEventLoop();\n',
    plant: '',
    killer: testing,
  },
  {
    id: 'kill-questions',
    guard: 'pending calls of a killed node are settled',
    in: 'TestHosts',
    find: '    host.runtime.stop({ deadlineMs: 0 }, () => undefined);\n',
    plant: '',
    killer: testing,
  },
  {
    id: 'kill-handles',
    guard: 'the handles of a node that is killed are lost',
    in: 'TestHosts',
    find: '    host.fail(failure);\n    host',
    plant: '    host',
    killer: testing,
  },
];
