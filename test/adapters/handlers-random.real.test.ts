import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { withLock as withExpressLock } from '../../src/adapters/express.ts';
import { withLock as withFetchLock } from '../../src/adapters/fetch.ts';
import type { LockHandle } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { type ExpressResponse, expressApplication, type Next } from './express-application.ts';
import { fakeTimeouts, handlerCluster } from './handler-cluster.ts';
import { latch } from './latch.ts';
import { webStreamOf } from './lazy-work.ts';
import { processWarnings } from './warnings.ts';

// Requests of both wrappers contend for one lock. Each works in two steps, and a fault can strike in either of them.

const { provider, other, isHeld, lose } = handlerCluster();

const bug = new Error('a bug');
const fail = (): never => {
  throw bug;
};
const nothing = (): void => undefined;

const expressShapes: Readonly<Record<string, (work: Work, response: ExpressResponse, next: Next) => unknown>> = {
  'awaits and sends': (work, response) => work.all().then(() => response.send('done')),
  'sends and goes on': (work, response) =>
    work
      .step()
      .then(() => response.send('done'))
      .then(() => work.step()),
  'sends in a callback': (work, response) => void work.all().then(() => response.send('done')),
  'returns a promise, and sends in a callback': async (work, response) =>
    void work.all().then(() => response.send('done')),
  'writes in callbacks': (work, response) =>
    void work
      .step()
      .then(() => response.write('a'))
      .then(() => work.step())
      .then(() => response.end()),
  'calls next and goes on': (work, _response, next) =>
    work
      .step()
      .then(() => next())
      .then(() => work.step()),
  'skips the route in a callback': (work, _response, next) => void work.all().then(() => next('route')),
  'fails in a callback': (work, _response, next) => void work.all().then(() => next(bug)),
  'skips the answer after a disconnect': (work, response) =>
    work.all().then(() => work.hasLeft || response.send('done')),
  'fails beside a branch': (work) => work.failBesideBranch(),
  'passes an error on beside a branch': (work, _response, next) => void work.failBesideBranch().catch(next),
  rejects: (work) => work.all().then(fail),
  pipes: (work, response) => Readable.from(work.chunks()).pipe(response),
  'pipes a source with the signal': (work, response) => work.abortable(Readable.from(work.chunks())).pipe(response),
  'awaits a pipeline': (work, response) => pipeline(Readable.from(work.chunks()), response),
};

const fetchShapes: Readonly<Record<string, (work: Work) => Response | Promise<Response>>> = {
  'returns text': (work) => work.all().then(() => new Response('done')),
  'returns no body': (work) => work.all().then(() => new Response(null, { status: 204 })),
  throws: (work) => work.all().then(fail),
  'throws beside a branch': (work) => work.failBesideBranch(),
  streams: (work) => new Response(webStreamOf(work.chunks())),
  'streams and fails': (work) => new Response(webStreamOf(work.chunks(fail))),
  'drops its body': (work) => work.all().then(() => new Response('done')),
};

const shapes = [...Object.keys(expressShapes), ...Object.keys(fetchShapes)];
const faults = [
  'none',
  'leaves in the queue',
  'leaves in step 1',
  'leaves in step 2',
  'loss in step 1',
  'loss in step 2',
] as const;

const plans = fc.record({
  shape: fc.constantFrom(...shapes),
  fault: fc.constantFrom(...faults),
  method: fc.constantFrom('GET', 'GET', 'GET', 'HEAD'),
  cancelOnDisconnect: fc.boolean(),
});
type Plan = typeof plans extends fc.Arbitrary<infer T> ? T : never;

/** What the requests of one case share. */
interface Contest {
  readonly name: string;
  readonly violations: string[];
  readonly count: (what: string) => void;
  /** The handler that has begun last. */
  holder?: Work;
}

/** One request, and the work of its handler. */
class Work {
  readonly plan: Plan;
  readonly #contest: Contest;
  readonly queued = latch();
  /** Disconnects, and resolves when the server knows it. */
  leave: () => Promise<unknown> = async () => undefined;
  isInStep = false;
  hasLeft = false;
  isLost = false;
  /** Whether a branch still runs that stops only for the signal. */
  hasBranch = false;
  #handle: LockHandle | undefined;
  #steps = 0;

  constructor(plan: Plan, contest: Contest) {
    this.plan = plan;
    this.#contest = contest;
  }

  get lock() {
    return { name: this.#contest.name, cancelOnDisconnect: this.plan.cancelOnDisconnect, onQueued: this.queued.open };
  }

  get hasBegun(): boolean {
    return this.#handle !== undefined;
  }

  /** Whether only a time limit can end its lock. All other locks must end while the clock stands still. */
  get needsTime(): boolean {
    const { shape } = this.plan;
    return !this.isInStep && this.hasLeft && (shape.startsWith('pipes') || shape.startsWith('skips the answer'));
  }

  begin(handle: LockHandle): this {
    const { holder, violations } = this.#contest;
    if (holder?.isInStep === true && !holder.isLost)
      violations.push(`a handler began beside one that ${holder.plan.shape}`);
    if (holder?.hasBranch === true && !holder.isLost)
      violations.push(`a handler began beside the branch of one that ${holder.plan.shape}`);
    this.#contest.holder = this;
    this.#handle = handle;
    return this;
  }

  async step(): Promise<void> {
    const { fault, shape } = this.plan;
    this.isInStep = true;
    this.#steps += 1;
    if (fault.endsWith(`step ${this.#steps}`) && this.#handle?.isHeld === true) {
      this.isLost = fault.startsWith('loss');
      await (this.isLost ? lose(this.#handle) : this.disconnect());
      this.#contest.count(`${shape}: ${this.isLost ? 'loss' : 'disconnect'}`);
      if (!this.isLost && shape.endsWith('in a callback')) {
        vi.advanceTimersByTime(299_999);
        this.#contest.count('a callback worked for minutes');
      }
    }
    // Long enough for a wrong release to take effect.
    await isHeld(this.#contest.name);
    const isAlone = this.#handle?.isHeld === true && this.#contest.holder === this;
    if (!isAlone && !this.isLost) this.#contest.violations.push(`a handler that ${shape} worked without its lock`);
    this.isInStep = false;
  }

  async all(): Promise<void> {
    await this.step();
    await this.step();
  }

  async failBesideBranch(): Promise<never> {
    this.hasBranch = true;
    this.#handle?.signal.addEventListener('abort', () => {
      this.hasBranch = false;
    });
    await this.all();
    return fail();
  }

  /** The stream fails when its lock is given up, and nothing listens for that. */
  abortable(stream: Readable): Readable {
    if (this.plan.fault.startsWith('loss')) return stream;
    this.#handle?.signal.addEventListener('abort', () => stream.destroy(bug));
    return stream;
  }

  async *chunks(atEnd: () => void = nothing): AsyncGenerator<Buffer> {
    await this.step();
    yield Buffer.from('a');
    await this.step();
    atEnd();
    yield Buffer.from('b');
  }

  async disconnect(): Promise<void> {
    this.hasLeft = true;
    await this.leave();
  }
}

type Application = Awaited<ReturnType<typeof expressApplication>>;

/** Resolves when the wrapper has ended: with the status, unless the client has left. */
async function callExpress(work: Work, { app, url }: Application): Promise<number | undefined> {
  const path = `/${freshName().replace(/\W/g, '')}`;
  const handled = latch();
  const client = httpRequest(`${url}${path}`, { method: work.plan.method, agent: false });
  const wrapped = withExpressLock(provider(), work.lock, (handle, _request, response: ExpressResponse, next) =>
    expressShapes[work.plan.shape]?.(work.begin(handle), response, next),
  );
  app.get(path, (request, response, next) => {
    const closed = once(response, 'close').catch(nothing);
    work.leave = () => Promise.all([client.destroy(), closed]);
    return wrapped(request, response, next).then(handled.open);
  });
  app.get(path, (_request, response) => response.send('later'));
  const status = new Promise<number | undefined>((resolve) => {
    client.on('response', (response) => resolve(response.on('error', nothing).resume().statusCode));
    client.on('error', () => resolve(undefined)).end();
  });
  await handled.opened;
  return await status;
}

/** Acts as a server, which aborts the request and cancels the body when its client leaves. */
async function callFetch(work: Work): Promise<number | undefined> {
  const { shape, method } = work.plan;
  const client = new AbortController();
  const request = new Request('http://127.0.0.1/', { method, signal: client.signal });
  let reader: ReadableStreamDefaultReader | undefined;
  work.leave = async () => {
    client.abort();
    reader?.cancel().catch(nothing);
  };
  const wrapped = withFetchLock<[Request]>(
    provider(),
    work.lock,
    (handle) => fetchShapes[shape]?.(work.begin(handle)) ?? fail(),
  );
  const response = await wrapped(request).catch(() => new Response(null, { status: 500 }));
  if (request.signal.aborted) return undefined;
  if (shape !== 'drops its body') reader = response.body?.getReader();
  while ((await reader?.read().catch(nothing))?.done === false);
  return response.status;
}

async function play(planned: readonly Plan[], application: Application, count: Contest['count']): Promise<void> {
  const contest: Contest = { name: freshName(), violations: [], count };
  const gate = await other().acquireLock(contest.name);
  const works = planned.map((plan) => new Work(plan, contest));
  const calls: Promise<number | undefined>[] = [];
  for (const work of works) {
    calls.push(work.plan.shape in expressShapes ? callExpress(work, application) : callFetch(work));
    await work.queued.opened;
    if (work.plan.fault === 'leaves in the queue') await work.disconnect();
  }
  let isOver = false;
  const last = other()
    .createLock(contest.name)
    .use(nothing)
    .then(() => Promise.all(calls))
    .finally(() => {
      isOver = true;
    });
  await gate.release();
  const giveUpAt = performance.now() + 30_000;
  while (!isOver || works.some(({ isInStep }) => isInStep)) {
    if (performance.now() > giveUpAt) throw new Error(`no end for a handler that ${contest.holder?.plan.shape}`);
    await setImmediate();
    if (contest.holder?.needsTime !== true || vi.getTimerCount() === 0) continue;
    count('a time limit has passed');
    vi.advanceTimersByTime(10_000);
  }

  const statuses = await last;
  expect(contest.violations).toEqual([]);
  for (const [at, work] of works.entries()) judge(work, statuses[at], count);
}

function judge({ plan, hasBegun, isLost }: Work, status: number | undefined, count: Contest['count']): void {
  const isCancelled = plan.fault === 'leaves in the queue' && plan.cancelOnDisconnect;
  expect(hasBegun).toBe(!isCancelled);
  if (plan.fault === 'leaves in the queue') count(isCancelled ? 'a wait was cancelled' : 'ran without a client');
  if (plan.method === 'HEAD' && hasBegun) count('HEAD');
  // Only these have answered before their first step.
  if (isLost && plan.fault === 'loss in step 1' && !plan.shape.startsWith('streams')) {
    expect(status).toBe(500);
    count('a loss gave 500');
  }
}

it('handlers of both wrappers never overlap and every lock ends, whatever their shapes, disconnects and losses', async () => {
  processWarnings();
  const application = await expressApplication();
  const counts = new Map<string, number>();
  const count = (what: string): void => void counts.set(what, (counts.get(what) ?? 0) + 1);
  const numRuns = Math.max(200, 400 * Number(process.env['HOLDFAST_TEST_RUNS'] ?? 0.5));
  fakeTimeouts();

  const contests = fc.array(plans, { minLength: 2, maxLength: 6 });
  await fc
    .assert(
      fc.property(contests, (planned) => play(planned, application, count)),
      { numRuns },
    )
    .finally(application.close);

  if (process.env['HOLDFAST_TEST_COUNTS'] !== undefined) console.log(counts);
  const required = [
    ...shapes.flatMap((shape) => [`${shape}: loss`, `${shape}: disconnect`]),
    'a wait was cancelled',
    'ran without a client',
    'HEAD',
    'a loss gave 500',
    'a time limit has passed',
    'a callback worked for minutes',
  ];
  expect(required.filter((what) => !counts.has(what))).toEqual([]);
});
