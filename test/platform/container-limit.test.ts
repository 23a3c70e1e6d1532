import { totalmem } from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { containerLimitBytes } from '../../src/platform/container-limit.ts';

const [soft, hard] = [100 * 2 ** 20, 200 * 2 ** 20];
const unlimited = '9223372036854771712';

const v1 = (directory: string, limit: number | string) => ({
  '/proc/self/cgroup': '5:devices:/other\n4:memory:/task/a\n0::/\n',
  [`/sys/fs/cgroup/memory${directory}/memory.soft_limit_in_bytes`]: soft,
  [`/sys/fs/cgroup/memory${directory}/memory.limit_in_bytes`]: limit,
});

const v2 = (high: number | string, max: number | string) => ({
  '/proc/self/cgroup': '0::/app.service\n',
  '/sys/fs/cgroup/app.service/memory.high': high,
  '/sys/fs/cgroup/app.service/memory.max': max,
});

it.each([
  ['cgroup v1', v1('/task/a', hard), hard],
  ['cgroup v1, mounted at the container', v1('', hard), hard],
  ['cgroup v1 without a hard limit', v1('', unlimited), undefined],
  ['cgroup v2', v2(soft, hard), hard],
  ['cgroup v2 without a hard limit', v2(soft, 'max'), undefined],
])('a soft limit is not taken for the one that ends the process: %s', (_system, files, expected) => {
  expect(limitWith(soft, files)).toBe(expected);
});

it('the limit that Node.js reports counts if no file shows it to be soft', () => {
  expect([limitWith(hard, v2('max', hard)), limitWith(hard, {})]).toEqual([hard, hard]);
  expect(limitWith(totalmem(), {})).toBeUndefined();
});

it.each([
  ['v1', { ...v1('', unlimited), '/sys/fs/cgroup/memory/memory.stat': `rss 1\nhierarchical_memory_limit ${hard}` }],
  ['v2', { ...v2('max', 2 * hard), '/sys/fs/cgroup/memory.max': hard }],
])('the lower limit of a parent group counts, although Node.js reports none: cgroup %s', (_version, files) => {
  expect(limitWith(0, files)).toBe(hard);
});

function limitWith(reported: number, files: Readonly<Record<string, number | string>>): number | undefined {
  const spy = vi.spyOn(process, 'constrainedMemory').mockReturnValue(reported);
  onTestFinished(() => spy.mockRestore());
  return containerLimitBytes((path) => (path in files ? `${files[path]}\n` : ''));
}
