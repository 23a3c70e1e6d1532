import { Session } from 'node:inspector';
import { writeHeapSnapshot } from 'node:v8';
import type { Memory } from './messages.ts';

/** Needs `--expose-gc`, which applies to all threads. */
export async function measureMemory(): Promise<Memory> {
  // The first collection lets finalizers run, the second collects what they released.
  globalThis.gc?.();
  await evaluateInWorkers('gc()');
  const ofWorkers = await evaluateInWorkers<NodeJS.MemoryUsage>('gc(), process.memoryUsage()');
  globalThis.gc?.();
  const usages = [process.memoryUsage(), ...ofWorkers];
  return {
    heapBytes: usages.reduce((sum, { heapUsed }) => sum + heapUsed, 0),
    externalBytes: usages.reduce((sum, { external }) => sum + external, 0),
    threads: usages.length,
  };
}

export async function writeSnapshots(prefix: string): Promise<void> {
  writeHeapSnapshot(`${prefix}.heapsnapshot`);
  const path = `${JSON.stringify(`${prefix}-thread`)} + ${builtin('worker_threads')}.threadId + '.heapsnapshot'`;
  await evaluateInWorkers(`${builtin('v8')}.writeHeapSnapshot(${path})`);
}

/**
 * An expression for a module of Node.js, from version 22.3 or 20.16 on. The inspector could provide `require`
 * (`includeCommandLineAPI`), but then each evaluation leaves objects behind in the heap that is measured.
 */
const builtin = (name: string): string => `process.getBuiltinModule('node:${name}')`;

/** The values of `expression` in all worker threads. Holdfast does not hand out its worker, so this uses the inspector. */
async function evaluateInWorkers<T>(expression: string): Promise<readonly T[]> {
  const session = new Session();
  session.connect();
  try {
    const workers: string[] = [];
    session.on('NodeWorker.attachedToWorker', ({ params }) => workers.push(params.sessionId));
    await new Promise((resolve) => session.post('NodeWorker.enable', { waitForDebuggerOnStart: false }, resolve));
    await new Promise((resolve) => setImmediate(resolve));
    const values: T[] = [];
    for (const sessionId of workers) values.push(await evaluate<T>(session, sessionId, expression));
    return values;
  } finally {
    session.disconnect();
  }
}

function evaluate<T>(session: Session, sessionId: string, expression: string): Promise<T> {
  const params = { expression, returnByValue: true };
  return new Promise((resolve, reject) => {
    session.once('NodeWorker.receivedMessageFromWorker', ({ params: { message } }) => {
      const { result } = JSON.parse(message);
      if (result === undefined || result.exceptionDetails !== undefined) reject(new Error(`in a thread: ${message}`));
      else resolve(result.result.value);
    });
    const message = JSON.stringify({ id: 1, method: 'Runtime.evaluate', params });
    session.post('NodeWorker.sendMessageToWorker', { sessionId, message });
  });
}
