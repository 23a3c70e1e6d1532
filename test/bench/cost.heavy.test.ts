import { readdirSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';
import { costBetween, cpuUsOf, machineTimes } from '../../bench/processes/cost.ts';

vi.mock('node:fs', { spy: true });

describe('the processor time of the machine', () => {
  it('includes interrupts, but neither idle time nor steal time', () => {
    const stat = 'cpu  1 2 4 1000 2000 8 16 7 1 0\ncpu0 1 1 1 1 1 1 1 1 1 1\n';

    expect(machineTimes(stat)).toEqual({ machineUs: 310_000, stealUs: 70_000 });
  });

  it('is absent on a system that does not report it', () => {
    const { machineUs, stealUs } = costBetween(machineTimes(undefined), machineTimes(undefined));

    expect([machineUs, stealUs]).toEqual([undefined, undefined]);
  });
});

it.runIf(process.platform === 'linux')('counts the time of a process that ends while it is being read', () => {
  vi.mocked(readdirSync).mockImplementationOnce(() => {
    throw Object.assign(new Error('no such file or directory'), { code: 'ENOENT' });
  });

  expect(cpuUsOf(process.pid)).toBeGreaterThan(0);
});
