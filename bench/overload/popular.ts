import type { AcquireOptions, LockProvider } from 'holdfast';
import type { TestCluster } from 'holdfast/testing';
import { RandomStream } from '../../src/testing/index.ts';
import { testingAt } from '../adapters/holdfast.ts';
import { labelOf } from '../load-generator/arrivals.ts';
import type { Answers } from '../load-generator/messages.ts';
import { attempt } from '../suite.ts';
import { figureText, textTable } from '../text-table.ts';
import type { HotKind, OverloadPart, OverloadRun, Settings } from './settings.ts';
import { errorsText, lossesText } from './timeline.ts';

const holdMs = 20;

const windowMs = 4_000;

/** The queue has its final shape after this many timeouts. */
const settlingTimeouts = 4;

/** More patient callers would only lengthen the queue: two permits serve at most 100 a second. */
const patientRateMax = 250;

type Use = (provider: LockProvider, options: AcquireOptions, work: () => Promise<void>) => Promise<void>;

const useLock: Use = (provider, options, work) => provider.createLock('popular').use(options, work);

const uses: Readonly<Record<HotKind, Use>> = {
  lock: useLock,
  embedded: useLock,
  signal: useLock,
  semaphore: (provider, options, work) => provider.createSemaphore('popular', 2).use(options, work),
  writer: (provider, options, work) => provider.createReaderWriterLock('popular').useWrite(options, work),
  all: (provider, options, work) => provider.useAll([{ lock: 'popular' }, { lock: 'second' }], options, work),
};

interface Case {
  readonly kind: HotKind;
  readonly roundTripMs: number;
  /** Calls a second, on average. */
  readonly rate: number;
  /** The callers never give up. */
  readonly isPatient: boolean;
}

/** `offered` and `succeeded` are for a second of the window. */
interface Outcome {
  readonly offered: number;
  readonly succeeded: number;
  readonly errors: Readonly<Record<string, number>>;
  readonly locks: Answers['audit'];
}

/** Its results depend on nothing but the code, so it has no rounds. */
export const popular: OverloadPart = {
  name: 'popular',
  about: 'one lock gets more calls than it can serve, in virtual time',
  measure: async (run) => {
    for (const { name, root } of run.subjects) {
      if (root !== undefined) await attempt(run, `popular, ${name}`, () => measure(run, name, root));
    }
  },
};

async function measure({ settings, journal, say, print }: OverloadRun, subject: string, root: string): Promise<void> {
  const rows: (readonly string[])[] = [];
  const places = settings.kinds.flatMap((kind) => settings.roundTripsMs.map((roundTripMs) => ({ kind, roundTripMs })));
  for (const place of places) {
    const title = `${place.kind}, round trip ${place.roundTripMs} ms`;
    say(`popular, ${subject}: ${title}`);
    const possibleAt = new Map<number, number>();
    for (const rate of settings.rates) {
      const patient = { ...place, rate: Math.min(rate, patientRateMax), isPatient: true };
      const possible = possibleAt.get(patient.rate) ?? (await simulate(root, settings, patient)).succeeded;
      possibleAt.set(patient.rate, possible);
      const outcome = await simulate(root, settings, { ...place, rate, isPatient: false });
      journal.write({ line: 'record', record: { part: 'popular', subject, ...place, rate, possible, ...outcome } });
      const { offered, succeeded, locks, errors } = outcome;
      const figures = [offered, succeeded, possible, Math.round((100 * succeeded) / possible)].map(figureText);
      rows.push([`${title}, ${rate}/s`, ...figures, lossesText(locks), errorsText(errors)]);
    }
  }
  const columns = ['offered [/s]', 'succeeded [/s]', 'possible [/s]', 'of possible [%]', 'locks lost', 'errors'];
  print(textTable([`popular, ${subject}`, ...columns], rows));
}

async function simulate(root: string, settings: Settings, given: Case): Promise<Outcome> {
  const { createTestCluster } = await testingAt(root);
  await using cluster = await createTestCluster({ networkDelay: given.roundTripMs / 2 });
  const nodes = cluster.nodeIds.map((id) => cluster.node(id));
  const clients = Array.from({ length: given.kind === 'embedded' ? 0 : settings.clients }, () => cluster.client());
  const held = await cluster.settle(
    Promise.all([...nodes, ...clients].map((each, at) => each.acquireLock(`kept/${at}`))),
  );
  const counts = await offer(cluster, clients.length > 0 ? clients : nodes, given, settings.timeoutMs);
  const lost = held.filter(({ isHeld }) => !isHeld).length;
  return { ...counts, locks: { kept: held.length - lost, lost, unknown: 0 } };
}

/** Calls arrive independently of each other, and so at random times. */
async function offer(
  cluster: TestCluster,
  providers: readonly LockProvider[],
  { kind, rate, isPatient }: Case,
  timeoutMs: number,
): Promise<Omit<Outcome, 'locks'>> {
  const random = new RandomStream(1, 'arrivals');
  const timers = new Timers();
  const fromMs = settlingTimeouts * timeoutMs;
  const counts = { offered: 0, succeeded: 0 };
  const errors: Record<string, number> = {};
  const count = (what: keyof typeof counts): void => {
    if (timers.nowMs >= fromMs) counts[what] += 1_000 / windowMs;
  };
  const work = (): Promise<void> => {
    count('succeeded');
    return new Promise((resolve) => timers.after(holdMs, resolve));
  };
  const limit = (): AcquireOptions =>
    kind === 'signal' ? { signal: timers.signal(timeoutMs) } : { timeout: timeoutMs };
  let arrivalMs = 0;
  while (timers.nowMs < fromMs + windowMs) {
    for (; arrivalMs <= timers.nowMs; arrivalMs += (-1_000 * Math.log(1 - random.unit())) / rate) {
      count('offered');
      uses[kind](random.pick(providers), isPatient ? {} : limit(), work).catch((error) => {
        errors[labelOf(error)] = (errors[labelOf(error)] ?? 0) + 1;
      });
    }
    await cluster.advance(1);
    timers.tick();
  }
  // A copy, because closing the cluster fails the calls that still wait.
  return { ...counts, errors: { ...errors } };
}

/** The callers' timers, in whole milliseconds of virtual time. */
class Timers {
  readonly #due: Map<number, (() => void)[]> = new Map();
  #nowMs = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, call: () => void): void {
    const atMs = this.#nowMs + delayMs;
    this.#due.set(atMs, [...(this.#due.get(atMs) ?? []), call]);
  }

  signal(delayMs: number): AbortSignal {
    const controller = new AbortController();
    this.after(delayMs, () => controller.abort());
    return controller.signal;
  }

  tick(): void {
    this.#nowMs += 1;
    for (const call of this.#due.get(this.#nowMs) ?? []) call();
    this.#due.delete(this.#nowMs);
  }
}
