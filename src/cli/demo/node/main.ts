import { setTimeout as pause } from 'node:timers/promises';
import type { LockHandle } from '../../../api/locks/index.ts';
import { LockError } from '../../../errors.ts';
import { Holdfast } from '../../../holdfast.ts';
import { messageOf } from '../../../platform/index.ts';
import type { DemoNodeSettings, NodeCommand, NodeReport } from '../messages.ts';
import { sharedNow } from '../shared-clock.ts';

// One process of the demo: an application with an embedded Holdfast node, whose workers contend for a few locks.

const settings: DemoNodeSettings = JSON.parse(process.argv[2] ?? '{}');
const stopping = new AbortController();
const asked = new Map<number, (command: NodeCommand) => void>();
let requests = 0;

const tell = (report: NodeReport): void => {
  if (process.connected) process.send?.(report);
};

process.on('message', (command: NodeCommand) => {
  if (command.kind === 'stop') {
    stopping.abort();
    return;
  }
  asked.get(command.request)?.(command);
  asked.delete(command.request);
});
// The nodes must end if the demo is killed.
const orphaned = (): never => process.exit(1);
process.once('disconnect', orphaned);

try {
  await run();
} catch (error) {
  tell({ kind: 'failed', text: messageOf(error) });
  process.exitCode = 1;
}
process.off('disconnect', orphaned);
if (process.connected) process.disconnect?.();

async function run(): Promise<void> {
  const { nodeId, members, dataDir, sessionTtlMs, locks, workers } = settings;
  const listen = members[nodeId];
  if (listen === undefined) throw new Error(`${nodeId} is not among the members`);
  await using node = await Holdfast.open({ nodeId, listen, members, dataDir, sessionTtl: sessionTtlMs });
  tell({ kind: 'ready' });
  let lastReported: string | undefined;
  const watch = setInterval(() => {
    const { leader, term } = node.status();
    if (`${term} ${leader}` === lastReported) return;
    lastReported = `${term} ${leader}`;
    tell({ kind: 'leader', leader, term });
  }, 20);
  const names = Array.from({ length: workers }, (_, worker) => rotated(locks, worker));
  await Promise.all(names.map((order) => work((name) => node.acquireLock(name, { signal: stopping.signal }), order)));
  clearInterval(watch);
}

/** Rotates the list of locks, so that each worker starts with another one. */
function rotated(locks: readonly string[], by: number): readonly string[] {
  return [...locks.slice(by % locks.length), ...locks.slice(0, by % locks.length)];
}

async function work(acquire: (name: string) => Promise<LockHandle>, names: readonly string[]): Promise<void> {
  const lateTokens = new Map<string, number>();
  for (let turn = 0; !stopping.signal.aborted; turn += 1) {
    const name = names[turn % names.length] ?? '';
    try {
      const requestedAt = sharedNow();
      await criticalSection(await acquire(name), { requestedAt, lateTokens });
    } catch (error) {
      if (stopping.signal.aborted) return;
      if (!(error instanceof LockError)) throw error;
      tell({ kind: 'trouble', code: error.code, text: error.message });
    }
  }
}

/** Increments the counter that the lock protects, in separate steps for reading and writing. */
async function criticalSection(
  handle: LockHandle,
  { requestedAt, lateTokens }: { readonly requestedAt: number; readonly lateTokens: Map<string, number> },
): Promise<void> {
  const { name: lock, fencingToken: token } = handle;
  let isInside = true;
  const leave = (lost: boolean): void => {
    if (isInside) tell({ kind: 'left', lock, token, at: sharedNow(), lost });
    isInside = false;
  };
  handle.on('lost', () => leave(true));
  tell({ kind: 'entered', lock, token, requestedAt, at: sharedNow() });
  const value = await read(lock);
  await pause(5);
  if (handle.isHeld && (await write(lock, token, value + 1))) {
    await writeLate(lock, lateTokens, value);
    lateTokens.set(lock, token);
  }
  leave(false);
  await handle.release();
}

/**
 * Occasionally writes with the token of an earlier hold, as a paused process would that still believes to hold the
 * lock.
 */
async function writeLate(lock: string, lateTokens: Map<string, number>, value: number): Promise<void> {
  const token = lateTokens.get(lock);
  if (token === undefined || token % 10 !== 0) return;
  await write(lock, token, value);
}

async function read(lock: string): Promise<number> {
  const answer = await ask((request) => ({ kind: 'read', request, lock }));
  return answer.kind === 'value' ? answer.value : Number.NaN;
}

async function write(lock: string, token: number, value: number): Promise<boolean> {
  const answer = await ask((request) => ({ kind: 'write', request, lock, token, value }));
  return answer.kind === 'written' && answer.accepted;
}

function ask(question: (request: number) => NodeReport): Promise<NodeCommand> {
  requests += 1;
  const request = requests;
  return new Promise((resolve) => {
    asked.set(request, resolve);
    tell(question(request));
  });
}
