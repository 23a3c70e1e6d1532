import { totalmem } from 'node:os';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type Memory, MemoryWarnings, silentLogger } from '../../src/platform/index.ts';
import { VirtualClock } from '../api/virtual-clock.ts';

const mib = 2 ** 20;

// The control groups of the machine that runs the tests must not count.
vi.mock(import('../../src/platform/container-limit.ts'), async (importOriginal) => {
  const original = await importOriginal();
  return { ...original, containerLimitBytes: () => original.containerLimitBytes(() => '') };
});

async function gaugeIn(containerBytes: number): Promise<() => Memory> {
  const limit = vi.spyOn(process, 'constrainedMemory').mockReturnValue(containerBytes);
  onTestFinished(() => limit.mockRestore());
  vi.resetModules();
  return (await import('../../src/platform/memory.ts')).measureMemory;
}

it('the limit of a container counts if it is below the old space', async () => {
  const { heap, container } = (await gaugeIn(200 * mib))();

  expect([heap.limitBytes, container?.limitBytes]).toEqual([200 * mib, 200 * mib]);
});

it('a limit that is changed while the process runs counts after ten seconds', async () => {
  const measure = await gaugeIn(200 * mib);
  measure();

  vi.mocked(process.constrainedMemory).mockReturnValue(300 * mib);
  const later = performance.now() + 10_001;
  const clock = vi.spyOn(performance, 'now').mockReturnValue(later);
  onTestFinished(() => clock.mockRestore());

  expect(measure().container?.limitBytes).toBe(300 * mib);
});

it.each([0, totalmem(), 2 ** 64])('a process whose memory is constrained to %i has no container', async (bytes) => {
  expect((await gaugeIn(bytes))().container).toBeUndefined();
});

it('memory counts as live only after it has survived collections', async () => {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  const measure = await gaugeIn(totalmem() - mib);
  const collectUntil = async (isDone: (memory: Memory) => boolean): Promise<Memory> => {
    while (!isDone(measure())) {
      collect();
      await nextTurn();
    }
    return measure();
  };
  const before = await collectUntil(({ heap }) => heap.liveBytes > 0);

  const values = new Array(8 * mib).fill(0.5);
  const grown = measure();

  expect(grown.heap.usedBytes).toBeGreaterThan(before.heap.liveBytes + 48 * mib);
  expect(grown.heap.liveBytes).toBeLessThan(before.heap.liveBytes + 16 * mib);
  expect(grown.container?.liveBytes).toBeLessThan(Number(before.container?.liveBytes) + 32 * mib);
  await collectUntil(({ heap }) => heap.liveBytes > before.heap.liveBytes + 48 * mib);
  expect(values).toHaveLength(8 * mib);
});

function setUp() {
  const [clock, lines] = [new VirtualClock(), [] as string[]];
  const warnings = new MemoryWarnings(clock, { ...silentLogger, warn: (_fields, text) => void lines.push(text) });
  return { clock, lines, warnings };
}

const use = (liveMiB: number, limitMiB: number) => ({
  usedBytes: limitMiB * mib,
  liveBytes: liveMiB * mib,
  limitBytes: limitMiB * mib,
});

it('a low heap is logged with its remedy every ten minutes, and one that is full of garbage never', () => {
  const { clock, lines, warnings } = setUp();

  warnings.checkProcess({ heap: use(50, 80), container: undefined });
  for (let minute = 0; minute < 15; minute += 1) {
    warnings.checkProcess({ heap: use(60, 80), container: undefined });
    clock.pass(60_000);
  }

  const line = expect.stringMatching(/heap of this process uses 60 of 80 MiB.*raise --max-old-space-size/);
  expect(lines).toEqual([line, line]);
});

it('a container that is smaller than the old space is logged once, without the garbage of the thread', () => {
  const { lines, warnings } = setUp();
  const memory = { heap: use(400, 512), container: use(500, 512) };

  warnings.checkThread(memory);
  warnings.checkProcess(memory, 200 * mib);
  warnings.checkProcess(memory, 20 * mib);

  expect(lines).toEqual([expect.stringMatching(/this process uses 480 of 512 MiB.*container's memory limit/)]);
});

it('garbage counts in a nearly full container only if no collection has to come before its limit', () => {
  const { lines, warnings } = setUp();
  const container = { ...use(100, 512), usedBytes: 450 * mib };
  const heapOf = (limitMiB: number) => ({ ...use(20, limitMiB), usedBytes: 220 * mib });

  warnings.checkProcess({ heap: heapOf(256), container });
  expect(lines).toEqual([]);
  warnings.checkProcess({ heap: heapOf(512), container });
  expect(lines).toEqual([expect.stringMatching(/uses 450 of 512 MiB.*keep --max-old-space-size well below/)]);
});

it('the heap of a thread is logged as such', () => {
  const { lines, warnings } = setUp();

  warnings.checkThread({ heap: use(60, 80), container: use(200, 512) });

  expect(lines).toEqual([expect.stringContaining('the thread of this node uses 60 of 80 MiB')]);
});
