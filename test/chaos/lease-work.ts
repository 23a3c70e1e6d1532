import { setTimeout as pause } from 'node:timers/promises';
import { RandomStream } from '../../src/testing/index.ts';
import { LeaseOracle } from '../sim/workloads/lease-oracle.ts';
import type { Host } from './host.ts';
import type { LeaseQuestion } from './messages.ts';
import type { Problems } from './problems.ts';
import type { Tally } from './tally.ts';

/** The oracle compares all calls of one name with each other. */
const callsPerName = 200;

const calls = ['tryAcquire', 'tryAcquire', 'tryAcquire', 'extend', 'extend', 'extend', 'release', 'lock'] as const;

/** All processes take, extend and release the same leases, and compete with them as ordinary holders. */
export class LeaseWork {
  readonly #oracle = new LeaseOracle();
  readonly #tally: Tally;
  #calls = 0;

  constructor(tally: Tally) {
    this.#tally = tally;
  }

  async work(host: Host, seed: number, stopping: AbortSignal): Promise<void> {
    const random = new RandomStream(seed, `leases ${host.name}`);
    while (!stopping.aborted) {
      const name = `lease-${Math.floor(this.#calls / callsPerName)}`;
      const [call, id, ttl] = [random.pick(calls), random.pick(['ann', 'bob']), random.int(100, 800)];
      if (host.process !== undefined) await this.#call(host, { kind: 'lease', call, name, id, ttl });
      await pause(random.between(20, 400));
    }
  }

  check(problems: Problems): void {
    for (const text of this.#oracle.violations()) problems.add('a lease was broken', text);
  }

  async #call(host: Host, question: LeaseQuestion): Promise<void> {
    const { call: kind, name, id } = question;
    const call = this.#oracle.begin({ kind, name, id: kind === 'lock' ? undefined : id, from: performance.now() });
    this.#calls += 1;
    const answer = await host.ask(question);
    const now = performance.now();
    if (answer === undefined || answer.kind === 'error') return this.#oracle.rejected(call, now, answer?.outcome);
    if (answer.kind !== 'term') return this.#oracle.resolved(call, now, answer.kind === 'released');
    // The process has read `remaining()` at some time after the question.
    this.#oracle.resolved(call, now, {
      fencingToken: answer.token,
      remaining: () => call.from + answer.remainingMs - now,
    });
    this.#tally[kind === 'lock' ? 'extendedHolds' : kind === 'extend' ? 'extendedLeases' : 'leases'] += 1;
  }
}
