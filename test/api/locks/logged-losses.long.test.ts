import { once } from 'node:events';
import { describe, expect, it, vi } from 'vitest';
import { type Logger, silentLogger } from '../../../src/platform/index.ts';
import { createTestCluster } from '../../../src/testing/public.ts';

async function setUp(given?: Logger) {
  const lines: { readonly about: object; readonly text: string }[] = [];
  const warn = (about: object, text: string): void => void ('lost' in about && lines.push({ about, text }));
  const cluster = await createTestCluster({ nodes: 1, sessionTtl: 2_000, logger: given ?? { ...silentLogger, warn } });
  const block = async (): Promise<void> => {
    cluster.pause('worker');
    await cluster.advance(3_000);
    cluster.resume('worker');
    await cluster.advance(100);
  };
  return { cluster, worker: cluster.client('worker'), lines, block, [Symbol.asyncDispose]: () => cluster.close() };
}

describe('the holder', () => {
  it('logs one warning for all that a session held, after telling each holder the same cause', async () => {
    await using scene = await setUp();
    const { cluster, worker, lines } = scene;
    const signals: AbortSignal[] = [];
    const work = ({ signal }: { readonly signal: AbortSignal }) => {
      signals.push(signal);
      return once(signal, 'abort');
    };
    const lock = await cluster.settle(worker.acquireLock('lock'));
    void work(lock);
    void work(await cluster.settle(worker.acquireSemaphore('semaphore', 2)));
    void work(await cluster.settle(worker.createElection('election').campaign('')));
    const partitions = worker.createPartitions('partitions', 2);
    partitions.run({ own: (partition, stop) => Promise.race([work(partition), once(stop, 'abort')]) }).catch(() => {});
    const flight = worker
      .singleFlight('flight', (handle) => work(handle).then(() => 'done'))
      .catch((error: unknown) => error);
    await cluster.until(() => signals.length === 6);
    let linesAtLoss: number | undefined;
    lock.on('lost', () => {
      linesAtLoss = lines.length;
    });

    await scene.block();

    const cause = /the event loop was blocked or this process did not run for at least 2\d\d\d ms\. Raise sessionTtl/;
    for (const error of [...signals.slice(0, 6).map(({ reason }) => reason), await flight]) {
      expect(error).toMatchObject({ code: 'LOCK_LOST', reason: 'deadline', message: expect.stringMatching(cause) });
    }
    expect(linesAtLoss).toBe(0);
    expect(lines).toEqual([
      { about: { label: 'worker', reason: 'deadline', lost: 7 }, text: expect.stringMatching(cause) },
    ]);
    expect(lines[0]?.text).toMatch(/^lost 7 locks \("lock", "semaphore", "election", \.\.\.\): no heartbeat/);
  });

  it.each(['a minute has passed', 'it closes'])('counts the losses that it left out when %s', async (end) => {
    await using scene = await setUp();
    const { cluster, worker, lines } = scene;
    const names = Array.from({ length: 200 }, (_, at) => `job/${at}`);
    await cluster.settle(Promise.all(names.map((name, at) => worker.acquireLock(name, { maxHold: 1_000 + at }))));
    await cluster.advance(2_000);
    await cluster.settle(worker.acquireLock('other'));
    await scene.block();
    expect(lines.map(({ text }) => text)).toEqual([
      ...[0, 1, 2].map((at) => expect.stringContaining(`Raise maxHold (100${at} ms)`)),
      expect.stringContaining('lost lock "other": no heartbeat'),
    ]);

    await (end === 'it closes' ? cluster.settle(worker.close()) : cluster.advance(60_000));

    expect(lines.slice(4).map(({ text }) => text)).toEqual([
      expect.stringContaining('lost 197 more locks ("job/3", "job/4", "job/5", ...) in the last minute'),
    ]);
  });

  it('is told of all its losses before the log gets the count of earlier ones, also if a listener closes', async () => {
    await using scene = await setUp();
    const { cluster, worker, lines } = scene;
    await cluster.settle(
      Promise.all([0, 1, 2, 3].map((at) => worker.acquireLock(`job/${at}`, { maxHold: 1_000 + at }))),
    );
    await cluster.advance(2_000);
    const first = await cluster.settle(worker.acquireLock('first'));
    const second = await cluster.settle(worker.acquireLock('second'));
    let linesAtLoss: number | undefined;
    first.on('lost', () => void worker.close());
    second.on('lost', () => {
      linesAtLoss = lines.length;
    });

    await scene.block();

    expect(linesAtLoss).toBe(3);
    expect(lines.slice(3).map(({ text }) => text)).toEqual([
      expect.stringContaining('lost 2 locks ("first", "second")'),
      expect.stringContaining('lost 1 more lock ("job/3")'),
    ]);
  });

  it('keeps names and reasons from reordering or breaking the line and the message of the error', async () => {
    await using scene = await setUp();
    const { cluster, worker, lines } = scene;
    const name = 'a\u202e"b';
    const { signal } = await cluster.settle(worker.acquireLock(name));

    await cluster.settle(cluster.client().forceRelease(name, { actor: 'ann', reason: 'one\u2028two' }));
    await cluster.until(() => lines.length > 0);

    expect(lines[0]?.text).toMatch(/^lost lock "a\\u\{202e\}\\"b": .* by force.* Ended by "ann": "one\\u\{2028\}two"$/);
    expect(signal.reason.message).toMatch(/^lock "a\\u\{202e\}\\"b" .* by force/);
  });

  it('emits no process warning in a test cluster, where losses are provoked on purpose', async () => {
    using emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    await using cluster = await createTestCluster({ nodes: 1, sessionTtl: 2_000 });
    const { signal } = await cluster.settle(cluster.client().acquireLock('lock', { maxHold: 1_000 }));

    await cluster.until(() => signal.aborted);

    expect(emitWarning).not.toHaveBeenCalled();
  });

  it('emits a process warning without a logger, except for the locks that it closes with', async () => {
    using emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    await using scene = await setUp(silentLogger);
    const { cluster, worker } = scene;
    await cluster.settle(worker.acquireLock('first'));

    await scene.block();
    await cluster.settle(worker.acquireLock('second'));
    await cluster.settle(worker.close());

    expect(emitWarning.mock.calls.map(([text]) => text)).toEqual([
      expect.stringMatching(/^lost lock "first": .*maxEventLoopBlock \(label "worker", reason "deadline", lost 1\)$/),
    ]);
  });
});
