import type { Mutant } from '../mutant.ts';

const holds = { tests: ['test/sidecar/holds.test.ts'] };
const moments = { tests: ['test/sidecar/moments.long.test.ts'] };
const command = { tests: ['test/sidecar/command.real.test.ts'] };
const liveness = { tests: ['test/sidecar/liveness.test.ts'] };
const connections = { tests: ['test/sidecar/connections.test.ts'] };
const bodies = { tests: ['test/sidecar/bodies.test.ts'] };
const refusals = { tests: ['test/client/refusals.test.ts'] };

/** Bugs of the sidecar. */
export const sidecarMutants: readonly Mutant[] = [
  {
    id: 'sidecar-closes-without-waiting',
    guard: 'the sidecar closes its client only when no promise is left',
    in: 'Sidecar',
    find: 'await this.#holds.stop(graceMs);',
    plant: 'void this.#holds.stop(graceMs);',
    killer: moments,
  },
  {
    id: 'sidecar-frees-promised-locks',
    guard: 'a hold that cannot be renewed stays until its promises have passed',
    in: 'Hold',
    find: 'Math.max(0, this.#promisedUntil - clock.now())',
    plant: '0',
    killer: moments,
  },
  {
    id: 'sidecar-forgets-longer-promise',
    guard: 'a shorter promise does not replace a longer one',
    in: 'Hold',
    find: 'Math.max(this.#promisedUntil, ',
    plant: 'Math.max(0, ',
    killer: holds,
  },
  {
    id: 'sidecar-promises-beyond-session',
    guard: 'validFor is at most the time for which the session is certain',
    in: 'Hold',
    find: 'Math.min(this.#handle.remaining(), ',
    plant: 'Math.min(this.#handle.remaining() && Number.MAX_VALUE, ',
    killer: holds,
  },
  {
    id: 'sidecar-promises-whole-ttl',
    guard: "validFor leaves a margin for the caller's clock",
    in: 'Hold',
    find: 'slowestClockRate * this.#ttlMs',
    plant: 'this.#ttlMs',
    killer: holds,
  },
  {
    id: 'sidecar-renews-while-running-out',
    guard: 'a hold that runs out gets no further promise',
    in: 'Hold',
    find: "if (this.#state !== 'renewable') return notRenewed;",
    plant: "if (this.#state !== 'renewable') return { status: 200, body: { validFor: 1_000 } };",
    killer: holds,
  },
  {
    id: 'sidecar-keeps-first-ttl',
    guard: 'a renewal restarts the ttl',
    in: 'Hold',
    find: '    this.#restartTtl();\n    return validFor',
    plant: '    return validFor',
    killer: holds,
  },
  {
    id: 'sidecar-repeats-ids',
    guard: 'a late request cannot touch another hold',
    in: 'Holds',
    find: 'random.hex(idBytes)',
    plant: 'String(this.#holds.size)',
    killer: holds,
  },
  {
    id: 'sidecar-socket-is-public',
    guard: 'only its own user can connect to the sidecar',
    in: 'listenPrivately',
    find: 'process.umask(umasks[access])',
    plant: 'process.umask(0)',
    killer: command,
  },
  {
    id: 'sidecar-replaces-any-file',
    guard: 'the sidecar replaces only a dead socket',
    in: 'deadSocketAt',
    find: 'if (!found.isSocket())',
    plant: 'if (found.isDirectory())',
    killer: command,
  },
  {
    id: 'sidecar-restarts-with-holds',
    guard: 'a sidecar with a hold passes /livez',
    in: 'Sidecar',
    find: 'if (!this.#holds.isEmpty) return ok;',
    plant: '',
    killer: liveness,
  },
  {
    id: 'sidecar-restarts-at-any-refusal',
    guard: 'only rejected credentials fail /livez, because a restart follows another cluster',
    in: 'Sidecar',
    find: "failure?.kind === 'rejected'",
    plant: 'failure !== undefined',
    killer: liveness,
  },
  {
    id: 'rejected-by-some-endpoints',
    guard: 'a client counts as rejected only if every endpoint has answered',
    in: 'ClusterReplacement',
    find: ' && this.#haveAllAnswered ?',
    plant: ' ?',
    killer: refusals,
  },
  {
    id: 'rejection-hides-other-cluster',
    guard: 'another cluster at one endpoint outweighs rejections at the others',
    in: 'ClusterReplacement',
    find: "failures.find(({ code }) => code === 'WRONG_CLUSTER') ?? ",
    plant: '',
    killer: refusals,
  },
  {
    id: 'rejection-outlasts-other-cluster',
    guard: 'a client that was rejected notices another cluster that comes later',
    in: 'ClusterReplacement',
    find: 'this.#dismissal.code !== failure.code',
    plant: 'false',
    killer: refusals,
  },
  {
    id: 'sidecar-keeps-departed-waiter',
    guard: 'a caller that leaves after closing its sending half leaves the queue',
    in: 'closeWhenCallerLeaves',
    find: 'timer = clock.after(halfClosedPollMs, check)',
    plant: 'timer = undefined',
    killer: connections,
  },
  {
    id: 'sidecar-budget-refuses-renewals',
    guard: 'the budget for bodies never keeps out a renewal',
    in: 'Bodies',
    find: 'length > freeBytes',
    plant: 'true',
    killer: bodies,
  },
];
