import { type Answer, type RequestBody, type SessionRequest, withoutGuard } from '../../../src/commands/index.ts';
import type { AcquireOutcome, Hold, ImmediateOutcome, PendingCall } from '../../../src/session/index.ts';
import { SessionPool } from '../../../src/session/session-pool.ts';
import { type AcquireSpec, acquireParams } from '../../acquire-params.ts';
import { countingRandom, VirtualClock } from '../../api/virtual-clock.ts';
import { ScriptedGateway } from '../../thread/boundary.ts';

export interface Call extends PendingCall {
  outcome?: AcquireOutcome;
}

/** A process with an open session, whose requests get only the answers that the test gives. */
export class ScriptedProcess {
  readonly clock = new VirtualClock();
  readonly gateway = new ScriptedGateway(this.clock.time);
  readonly pool = new SessionPool({
    gateway: this.gateway,
    clock: this.clock,
    random: countingRandom(),
    ttlMs: 10_000,
    label: 'p',
    isHome: false,
  });
  /** A hold of the lock `held`, for the owner `ann`. */
  readonly hold: Hold;
  #tokens = 0;

  constructor() {
    const first = this.acquire('held', { parts: [{ name: 'held', mode: 'X', permits: 1, limit: 0 }], owner: 'ann' });
    this.clock.pass(0);
    this.grantAll();
    if (first.outcome?.kind !== 'granted') throw new Error('the first lock was not granted');
    this.hold = first.outcome.hold;
  }

  /** The requests since the last `take`, such as `acquire x`. */
  get sent(): string[] {
    return this.gateway.submitted.map(shown);
  }

  take(): SessionRequest[] {
    return this.gateway.submitted.splice(0);
  }

  acquire(name: string, spec: Partial<AcquireSpec> = {}): Call {
    const params = acquireParams({ name, waits: true, limitMs: undefined, ...spec });
    const call: Call = { giveUp: (why) => pending.giveUp(why) };
    const pending = this.pool.acquire(params, (outcome) => {
      call.outcome = outcome;
    });
    return call;
  }

  burst(prefix: string, length: number, spec: Partial<AcquireSpec> = {}): Call[] {
    return Array.from({ length }, (_, at) => this.acquire(`${prefix}${at}`, spec));
  }

  /** Fills the window, and returns the requests that take its room. */
  fill(): SessionRequest[] {
    this.burst('filler', 256);
    return this.take();
  }

  run(body: RequestBody, limitMs?: number): ImmediateOutcome[] {
    const outcomes: ImmediateOutcome[] = [];
    this.pool.run({ body, undone: 'it was not done', limitMs }, (outcome) => outcomes.push(outcome));
    return outcomes;
  }

  /** Writes a register under the guard of `hold`. */
  write(register: string, limitMs?: number): ImmediateOutcome[] {
    const request = { kind: 'write', register, value: 'v', expected: undefined } as const;
    return this.run({ kind: 'guarded', guard: { name: 'held', token: this.hold.token }, request }, limitMs);
  }

  answer(requests: readonly SessionRequest[], answer: Answer): void {
    for (const { sequence } of requests) this.gateway.listener.answered(sequence, answer);
  }

  /** Confirms all writes that were sent, and lets the releases go that have waited for them. */
  answerWrites(): void {
    const writes = this.gateway.submitted.filter((request) => withoutGuard(request).kind === 'write');
    this.answer(writes, { kind: 'written', version: 1 });
    this.clock.pass(0);
  }

  grantAll(requests: readonly SessionRequest[] = this.take()): void {
    for (const request of requests) this.answer([request], { kind: 'granted', token: ++this.#tokens, grantedAt: 0 });
  }

  /** Lets all answers take this time, for so long that the faster ones are forgotten. */
  moveAway(ms: number): void {
    for (let period = 0; period < 2; period += 1) {
      this.clock.pass(10_000);
      this.measure(ms);
    }
  }

  /** Makes calls one after the other, each of which is answered after this time. */
  measure(ms: number, count = 7): void {
    for (let at = 0; at < count; at += 1) {
      this.acquire('sample', { waits: false });
      this.clock.pass(ms);
      this.answer(this.take(), { kind: 'busy' });
    }
  }
}

function shown(request: SessionRequest): string {
  const plain = withoutGuard(request);
  if (plain.kind === 'acquire-all') return `acquire ${plain.parts.map(({ name }) => name)}`;
  if (plain.kind === 'write') return `write ${plain.register}`;
  return 'name' in plain ? `${plain.kind} ${plain.name}` : plain.kind;
}
