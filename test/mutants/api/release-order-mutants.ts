import type { Mutant } from '../mutant.ts';

const order = { tests: ['test/session/sending/release-order.test.ts'] };
const commits = { tests: ['test/api/scenarios/shared-commits.long.test.ts'] };

/** Bugs of releases that wait for writes, or share their commit. */
export const releaseOrderMutants: readonly Mutant[] = [
  {
    id: 'release-passes-open-write',
    guard: 'a release waits until the writes of its hold are answered',
    in: 'OpenWrites',
    find: 'this.#byHold.size === 0 ||',
    plant: 'this.#byHold.size >= 0 ||',
    killer: commits,
  },
  {
    id: 'release-carried-past-other-writes',
    guard: 'a release travels with a write only if it waits for no other',
    in: 'OpenRequests',
    find: ' || others.length > 0',
    plant: '',
    killer: order,
  },
  {
    id: 'waiting-release-repeated',
    guard: 'a release that waits for a write is not repeated on its own',
    in: 'OpenRequests',
    find: 'if (this.waitingReleases.has(sequence)) return;',
    plant: '',
    killer: order,
  },
  {
    id: 'waiting-release-dropped-at-close',
    guard: 'a release that waits for a write is sent before its session ends',
    in: 'Session',
    find: 'this.#requests.waitingReleases.submitAll();',
    plant: '',
    killer: order,
  },
  {
    id: 'waiting-release-overtaken',
    guard: 'a later acquire stays behind a release that waits for a write',
    in: 'WaitingReleases',
    find: 'kept.add(place);',
    plant: 'kept.add(place);\n    place.free();',
    killer: order,
  },
  {
    id: 'close-ignores-unsent-write',
    guard: 'a close waits for a release whose write has not left the process',
    in: 'Session',
    find: 'if (writes.areEndedBy(body)) kept.add(body);',
    plant: '',
    killer: commits,
  },
  {
    id: 'flight-result-after-its-release',
    guard: 'a caller that finds no result shares one that is on its way only if its lock is still held',
    in: 'Flight',
    find: 'if (isHeld) for (',
    plant: 'for (',
    killer: commits,
  },
  {
    id: 'known-term-is-final',
    guard: 'the release of a lease asks for the token if the term that it knows is over',
    in: 'DistributedLease',
    find: " || answer.kind === 'not-held') answer",
    plant: ') answer',
    killer: commits,
  },
  {
    id: 'known-term-of-other-cluster',
    guard: 'the release of a lease does not name the extensions that another cluster has counted',
    in: 'DistributedLease',
    find: 'this.#ask(release, call, instead)',
    plant: 'this.#ask(release, call)',
    killer: commits,
  },
];
