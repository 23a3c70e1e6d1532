import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type FleetProvider, Holdfast, type HoldfastClient, type HoldfastNode } from '../../src/index.ts';
import { parseText } from '../metrics/parse-text.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { quick } from '../support/quick.ts';
import { until } from '../support/waiting.ts';
import { metricIn, recordingLogger, withFaults } from './thread/threads.ts';

// What every way to open has in common, with and without a thread.

type Mode = 'embedded' | 'shared' | 'joining' | 'client';
type NodeProvider = HoldfastNode | FleetProvider;
type AnyProvider = NodeProvider | HoldfastClient;

/** The options that select each mode with a node, and the label that has the node id on its health port. */
const nodeModes = {
  embedded: { options: {}, label: 'node' },
  shared: { options: { shared: true }, label: 'node' },
  joining: { options: { join: 'auto' }, label: 'client' },
} as const;

const freeDiskBytes = 12_345;
/** A busy machine needs long for so many nodes and threads at once. */
const common = { readyTimeout: 50_000, sessionTtl: 10_000, logger: recordingLogger().logger };
const opened: AnyProvider[] = [];
let directory: TemporaryDirectory;
let addresses: string[];

/** A process with its files and ports, which can be opened again. */
class Subject {
  readonly listen = addresses.pop() ?? '';
  readonly healthListen = addresses.pop() ?? '';
  readonly #mode: Mode;
  readonly #name: string;
  readonly #auth: string;
  /** What names the other processes. */
  peers: object = {};

  constructor(mode: Mode, name: string) {
    this.#mode = mode;
    this.#name = name;
    this.#auth = join(directory.path, `${name}.json`);
    this.writeRules('first');
  }

  /** Everybody may do everything. Files with another `mark` have another digest. */
  writeRules(mark: string): void {
    const rules = [
      { who: '*', acquire: ['*'], inspect: ['*'], admin: true },
      { who: '*', operate: [mark] },
    ];
    writeFileSync(this.#auth, JSON.stringify({ rules }));
  }

  async open(more: object = {}): Promise<AnyProvider> {
    const { listen, healthListen } = this;
    const files = { dataDir: join(directory.path, this.#name), auth: this.#auth, insecure: true };
    const own = { ...quick, ...common, ...files, nodeId: this.#name, listen, healthListen, limits: { freeDiskBytes } };
    const provider = await (this.#mode === 'client'
      ? Holdfast.connect({ endpoints: [], ...common, ...this.peers, ...more })
      : Holdfast.open({ ...own, ...(nodeModes[this.#mode].options as object), ...this.peers, ...more }));
    opened.push(provider);
    return provider;
  }

  get(path: string): Promise<Response> {
    return fetch(`http://${this.healthListen}${path}`);
  }

  /** The names of the checks that fail. */
  async failing(path: '/livez' | '/readyz'): Promise<readonly string[]> {
    const { checks } = (await (await this.get(path)).json()) as { checks: { name: string; ok: boolean }[] };
    return checks.filter(({ ok }) => !ok).map(({ name }) => name);
  }
}

/** A new fleet grants nothing for some seconds, so it comes last. */
const modes: readonly Mode[] = ['embedded', 'shared', 'client', 'joining'];
const cases = modes.flatMap((mode) =>
  [false, true].map((thread) => ({ mode, thread, name: `${mode}-${thread ? 'thread' : 'direct'}` })),
);
const running = new Map<string, { readonly subject: Subject; provider: AnyProvider }>();

// All at once, because the founders of a fleet wait some seconds for each other.
beforeAll(async () => {
  directory = temporaryDirectory();
  addresses = (await freePorts(48)).map((port) => `127.0.0.1:${port}`);
  const all = cases.map((each) => ({ ...each, subject: new Subject(each.mode, each.name) }));
  const [server, third] = [new Subject('embedded', 'server'), new Subject('joining', 'third')];
  const joining = all.filter(({ mode }) => mode === 'joining').map(({ name, subject }) => [name, subject.listen]);
  third.peers = { founders: { ...Object.fromEntries(joining), third: third.listen } };
  const start = async ({ mode, thread, name, subject }: (typeof all)[number]): Promise<void> => {
    if (mode === 'joining') subject.peers = third.peers;
    if (mode === 'client') subject.peers = { endpoints: [server.listen] };
    running.set(name, { subject, provider: await subject.open({ thread, label: `label of ${name}` }) });
  };
  await server.open();
  await Promise.all([third.open(), ...all.map(start)]);
});

afterAll(async () => {
  await Promise.all(opened.map((provider) => provider.close()));
  directory.remove();
});

function withNode(provider: AnyProvider): NodeProvider {
  if ('whenFailed' in provider) return provider;
  throw new Error('a client has no node');
}

const samplesIn = (text: string) => parseText(text).flatMap(({ samples }) => samples);

/** Lets the provider fail while it holds a lock and waits for it. */
async function expectFailure(provider: AnyProvider, code: string, cause: () => unknown): Promise<void> {
  const handle = await provider.acquireLock('lost');
  const waiting = provider.acquireLock('lost').catch((error: unknown) => error);
  const reasons: unknown[] = [];
  provider.on('failed', (reason) => reasons.push(reason));

  await cause();

  expect(await waiting).toMatchObject({ code });
  expect([handle.isHeld, handle.signal.reason]).toMatchObject([false, { code: 'LOCK_LOST', reason: 'failed' }]);
  await expect(provider.acquireLock('later')).rejects.toMatchObject({ code });
  await expect(provider.inspect('later')).rejects.toMatchObject({ code });
  if ('whenFailed' in provider) expect(await provider.whenFailed()).toBe(reasons[0]);
  await provider.close();
  expect(reasons).toMatchObject([{ code }]);
}

// A client without a thread never fails: it goes on looking for a node.
describe.concurrent.each([false, true])('a node that stops by itself, thread: %s', (thread) => {
  it.each(['embedded', 'shared'] as const)(
    'in the mode %s lets the provider fail once, and ends all calls',
    async (mode) => {
      const [name, otherName] = [`removed-${mode}-${thread}`, `staying-${mode}-${thread}`];
      const [subject, other] = [new Subject(mode, name), new Subject('embedded', otherName)];
      const members = { [name]: subject.listen, [otherName]: other.listen };
      const [provider, staying] = await Promise.all([
        subject.open({ members, thread, avoidLeadership: true }),
        other.open({ members }),
      ]);

      await expectFailure(provider, 'REMOVED', () => staying.removeMember(name, { force: true }));
      await staying.close();
    },
  );

  // Once it has joined, it goes on as a client instead.
  it('in the mode joining, before it has joined, lets the provider fail', async ({ onTestFinished }) => {
    const name = `refused-${thread}`;
    const subject = new Subject('joining', name);
    const [host, port] = subject.listen.split(':');
    const occupier = createServer((socket) => socket.destroy()).listen({ host, port: Number(port) });
    onTestFinished(() => void occupier.close());
    await once(occupier, 'listening');
    const founders = { [name]: subject.listen, b: addresses.pop(), c: addresses.pop() };

    const provider = await subject.open({ founders, thread, waitForLeader: false });

    const { message } = await withNode(provider).whenFailed();
    expect(message).toContain(`cannot listen on ${subject.listen}`);
    await expect(provider.acquireLock('later')).rejects.toMatchObject({ message });
  });
});

describe.each(cases)('$mode, thread: $thread', ({ mode, thread, name }) => {
  const current = () => running.get(name) ?? expect.fail('it has not opened');

  it('counts its locks in metrics(), and has the metrics of a node if it hosts one', async () => {
    const { provider } = current();
    const acquires = (): number => metricIn(provider.metrics(), 'holdfast_acquire_duration_seconds_count') ?? 0;
    const before = acquires();

    await provider.createLock(name).use(() => undefined);

    expect(acquires()).toBe(before + 1);
    expect(provider.metrics().includes('holdfast_node_is_leader')).toBe(mode !== 'client');
  });

  it('shows its label beside its locks', async () => {
    const { provider } = current();

    const { holders } = await provider.createLock(name).use(() => provider.inspect(name));

    expect(holders).toMatchObject([{ label: `label of ${name}` }]);
  });

  if (mode !== 'client') {
    it('serves the metrics of its node and of its locks on the health port, under one label', async () => {
      const { subject, provider } = current();
      await provider.createLock(name).use(() => undefined);

      const samples = await until('the metrics of locks', async () => {
        // A thread leaves them out if the application does not answer within a second.
        const found = samplesIn(await (await subject.get('/metrics')).text());
        return found.some((sample) => sample.name === 'holdfast_acquire_duration_seconds_count') && found;
      });

      const namesIn = (all: typeof samples): Set<string> => new Set(all.map((sample) => sample.name));
      expect(namesIn(samples)).toEqual(namesIn(samplesIn(provider.metrics())));
      expect(new Set(samples.map(({ labels }) => labels[nodeModes[mode].label]))).toEqual(new Set([name]));
    });

    it('passes an option on to its node', () => {
      expect(metricIn(current().provider.metrics(), 'holdfast_node_disk_reserve_bytes')).toBe(freeDiskBytes);
    });

    it('has read its files again when reload resolves', async () => {
      const { subject, provider } = current();
      const before = (await provider.status()).accessRules;
      subject.writeRules('second');

      await withNode(provider).reload();
      const after = (await provider.status()).accessRules;
      subject.writeRules('first');
      await withNode(provider).reload();

      expect(after).not.toBe(before);
      expect((await provider.status()).accessRules).toBe(before);
    });

    it('is alive and ready, and after drain is not ready but still serves', async () => {
      const { subject, provider } = current();
      await expect.poll(() => subject.failing('/readyz')).toEqual([]);

      withNode(provider).drain();

      await expect.poll(() => subject.failing('/readyz')).toEqual(['running']);
      expect(await subject.failing('/livez')).toEqual([]);
      expect(await provider.createLock(name).use(() => 'served')).toBe('served');
    });
  }

  it('grants a holder another lock in a grace period, and confirms releases that close follows', async () => {
    const { subject, provider } = current();
    const first = await provider.acquireLock(`${name}/stock`, { owner: name });
    void provider.close({ gracePeriod: 20_000 });
    const second = await provider.acquireLock(`${name}/ledger`, { owner: name });

    const outcomes = await Promise.allSettled([first.release(), second.release(), provider.close()]);

    current().provider = await subject.open({ thread });
    expect(outcomes.filter(({ status }) => status === 'rejected')).toEqual([]);
  });

  it('releases its locks at close, refuses later calls, and frees its directory and ports', async () => {
    const { subject, provider } = current();
    const handle = await provider.acquireLock(`${name}/held`, { lockDelay: 60_000 });
    // The restart of a node would free this lock, too, but with its delay.
    const released = await provider.acquireLock(`${name}/released`, { lockDelay: 60_000 });
    const failures: unknown[] = [];
    provider.on('failed', (reason) => failures.push(reason));

    await Promise.all([released.release(), provider.close()]);

    expect([handle.isHeld, failures]).toEqual([false, []]);
    await expect(provider.acquireLock(name)).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
    await expect(subject.get('/livez')).rejects.toThrow();
    current().provider = await subject.open();
    const { locks } = await current().provider.list({ prefix: name });
    expect(locks).toMatchObject([{ name: handle.name, holders: [], lockDelay: 60_000 }]);
  });

  if (thread) {
    it('fails once when its thread ends, and ends all calls with the reason', async () => {
      await current().provider.close();
      const { provider, inject } = await withFaults(() => current().subject.open({ thread }));

      await expectFailure(provider, 'BACKEND', () => inject('throw'));
    });
  }
});
