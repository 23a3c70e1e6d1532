import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { BroadcastChannel, type ResourceLimits, type Worker } from 'node:worker_threads';
import { onTestFinished } from 'vitest';
import { Holdfast, type HoldfastNode, type HoldfastOptions, type Logger } from '../../../src/index.ts';
import { parseText } from '../../metrics/parse-text.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';
import { pollMsMax } from '../../support/waiting.ts';
import { preloadInThreads } from './preload.ts';

/** A directory that is removed after the test. */
export async function freshDirectory(): Promise<string> {
  const directory = temporaryDirectory({ removedBy: onTestFinished });
  return directory.path;
}

/** The result is closed after the test. */
export async function closedAfterTest<P extends { close(): Promise<void> }>(opening: Promise<P>): Promise<P> {
  const provider = await opening;
  onTestFinished(() => provider.close());
  return provider;
}

/** A node with a thread, which is closed after the test. */
export async function openNode(options: Partial<HoldfastOptions> = {}): Promise<HoldfastNode> {
  const dataDir = options.dataDir ?? (await freshDirectory());
  return await closedAfterTest(Holdfast.open({ ...quick, thread: true, ...options, dataDir }));
}

/** The names in `faults.mjs`. */
export type Fault =
  'throw' | 'exit' | 'spin' | 'fill the heap' | 'end a file thread' | 'throw while waiting for the disk';

export interface FaultyThread<P> {
  readonly provider: P;
  readonly worker: Worker;
  /** Needs no turn of the event loop. */
  inject(fault: Fault, argument?: string): void;
}

/** Opens a provider whose thread fails on request. */
export async function withFaults<P>(open: () => Promise<P>, limits?: ResourceLimits): Promise<FaultyThread<P>> {
  const orders = new BroadcastChannel('faults');
  onTestFinished(() => orders.close());
  const restore = preloadInThreads(new URL('faults.mjs', import.meta.url), limits);
  const [[worker], provider] = await Promise.all([once(process, 'worker'), open()]).finally(restore);
  return { provider, worker, inject: (fault, argument) => orders.postMessage([fault, argument]) };
}

const neverChanged = new Int32Array(new SharedArrayBuffer(4));

/** Blocks the event loop until the condition holds. Throws after `pollMsMax`, because no timeout of the test can fire. */
export function blockUntil(condition: () => boolean): void {
  const giveUpAt = performance.now() + pollMsMax;
  while (!condition()) {
    if (performance.now() > giveUpAt) throw new Error(`this never became true: ${condition}`);
    Atomics.wait(neverChanged, 0, 0, 25);
  }
}

const built = new URL('../../../dist/src/index.js', import.meta.url).href;

/** The arguments of Node.js for a program that can use `Holdfast` and `given`. */
export const programOf = (code: string, given: object): readonly string[] => [
  '--input-type=module',
  '--eval',
  `import { Holdfast } from '${built}'; const given = ${JSON.stringify(given)}; ${code}`,
];

/** Runs such a program in another process while the event loop of this one is blocked, and returns its output. */
export function whileBlocked(code: string, given: object): string {
  const { stdout, stderr, status } = spawnSync(process.execPath, programOf(code, given), {
    encoding: 'utf8',
    timeout: 60_000,
  });
  if (status !== 0) throw new Error(`the program has failed: ${stderr}`);
  return stdout.trim();
}

/** The first value of a metric in this text. */
export const metricIn = (text: string, name: string): number | undefined =>
  parseText(text)
    .flatMap(({ samples }) => samples)
    .find((sample) => sample.name === name)?.value;

export interface LogLine {
  readonly logLevel: keyof Logger;
  readonly context: object;
  readonly text: string;
}

export function recordingLogger(): { readonly logger: Logger; readonly lines: readonly LogLine[] } {
  const lines: LogLine[] = [];
  const record = (logLevel: keyof Logger) => (context: object, text: string) =>
    void lines.push({ logLevel, context, text });
  return {
    lines,
    logger: { debug: record('debug'), info: record('info'), warn: record('warn'), error: record('error') },
  };
}
