import { inspect } from 'node:util';
import { Results } from '../results.ts';
import { targetCalled } from '../targets.ts';

// The module that Jazzer.js loads. It records a find instead of throwing it, so that the fuzzer goes on.

const task: { readonly target: string; readonly folder: string } = JSON.parse(process.env['FUZZ_TASK'] ?? '{}');

/** Processor time for one input. It includes the instrumentation, which makes code many times slower. */
const slowMs = 1_000;

const results = new Results(task.folder);
const counts = results.readCounts();
const parsers = Object.entries(targetCalled(task.target).parsers).map(([name, { accepts }]) => {
  const count = counts[name] ?? { inputs: 0, accepted: 0 };
  counts[name] = count;
  return { name, accepts, count };
});
let savedAtMs = 0;

process.once('exit', () => results.writeCounts(counts));

export function fuzz(input: Buffer): Promise<void> | undefined {
  const parser = parsers[(input[0] ?? 0) % parsers.length];
  if (parser === undefined) return undefined;
  const { name, accepts, count } = parser;
  const before = process.cpuUsage();
  const finish = (isAccepted: boolean): undefined => {
    count.inputs += 1;
    if (isAccepted) count.accepted += 1;
    const { user, system } = process.cpuUsage(before);
    const usedMs = (user + system) / 1_000;
    if (usedMs > slowMs) results.addFind(`${name} slow`, input, `${name}: took ${Math.round(usedMs)} ms`);
    saveEachSecond();
  };
  const fail = (error: unknown): undefined => {
    const text = `${name}: ${inspect(error)}`;
    results.addFind(`${name} ${signatureOf(error)}`, input, text);
    finish(false);
  };
  try {
    const result = accepts(Buffer.from(input.subarray(1)));
    return typeof result === 'boolean' ? finish(result) : result.then(finish, fail);
  } catch (error) {
    return fail(error);
  }
}

/** Equal for most errors with the same cause: the two innermost functions, and the first words of the message. */
function signatureOf(error: unknown): string {
  const functions = [...inspect(error).matchAll(/^ +at (\S+) \(/gm)].slice(0, 2).map(([, name]) => name);
  return `${functions.join(' ')} ${/^[a-z :]{0,60}/i.exec(String(error))?.[0]}`;
}

/** After a timeout or a lack of memory, the process ends without its exit handlers. */
function saveEachSecond(): void {
  if (performance.now() < savedAtMs + 1_000) return;
  savedAtMs = performance.now();
  results.writeCounts(counts);
}
