import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';

const program = fileURLToPath(new URL('../../../.programs/bench/fleet/main.js', import.meta.url));

async function tableOf(...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [program, '--quick', ...args])).stdout;
}

describe('the benchmark of many clients', () => {
  it('kills and freezes the leader, and counts the lost locks', async () => {
    const table = await tableOf('--only', 'failover', '--faults', 'kill,freeze');

    expect(table).toMatch(/kill: runs without a loss +[01] of 1/);
    expect(table).toMatch(/freeze: sessions opened and closed \[\/s\] +(?!0\.00)\d/);
    expect(table).toMatch(/freeze: lost locks .* 0 unnoticed by the holder/);
  });

  it('measures idle holders, also with observers, and sessions that share a connection', async () => {
    const table = await tableOf('--only', 'idle,sessions');

    expect(table).toMatch(/20 idle clients: busiest node \[% of a core\] +\d/);
    expect(table).toMatch(/with 3 observers, 20 idle clients: all nodes .* open files (\d+\/){5}\d+/);
    expect(table).toMatch(/sessions opened and closed \[\/s\] +\d/);
  });

  it('keeps light sessions through a killed leader, and times a dashboard', async () => {
    const table = await tableOf('--only', 'crowd');

    expect(table).toMatch(/expired when the leader is killed +0 /);
    expect(table).toMatch(/dashboard, overview, first answer \[ms\] +\d/);
  });
});
