import { execFileSync } from 'node:child_process';
import { closeSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LogMove } from '../../../src/host/thread/worker/log-move.ts';
import { Holdfast } from '../../../src/index.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { needsPosix } from '../../systems.ts';
import { freshDirectory } from './threads.ts';

describe.each(['expected', 'begun'] as const)('the wait for a move of the log that is %s', (phase) => {
  it('ends at the deadline', async () => {
    const [move, clock] = [new LogMove(), new VirtualClock()];
    move.onPhase(phase);
    const waiting = move.whenOver(clock, clock.now() + 100);

    clock.pass(100);

    await expect(waiting).resolves.toBeUndefined();
  });

  it('rejects at an interruption, also at an earlier one', async () => {
    const [move, clock, reason] = [new LogMove(), new VirtualClock(), new Error('the node has failed')];
    move.onPhase(phase);
    const waiting = move.whenOver(clock, clock.now() + 100);

    move.interrupt(reason);

    await expect(waiting).rejects.toBe(reason);
    await expect(move.whenOver(clock, clock.now() + 100)).rejects.toBe(reason);
  });
});

it('a shared node with a thread gives up after readyTimeout while a read of its directory hangs', async () => {
  needsPosix('mkfifo');
  const dataDir = await freshDirectory();
  const record = join(dataDir, '.host');
  execFileSync('mkfifo', [record]);
  onTestFinished(() => {
    const otherEnd = openSync(record, 'r+');
    rmSync(record);
    closeSync(otherEnd);
  });

  const opening = Holdfast.open({ dataDir, thread: true, shared: true, readyTimeout: 1 });

  await expect(opening).rejects.toThrow('not connected after 1 ms');
});
