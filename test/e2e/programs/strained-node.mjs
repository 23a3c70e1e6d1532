// A node whose clock is a minute ahead, and whose process is short of heap and file descriptors.
// Arguments: the options as JSON, the size of the old space in MiB, and the number of files to open.
import { openSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';

const [options, heapMiB, files] = process.argv.slice(2);
const now = Date.now;
Date.now = () => now() + 60_000;
const { Holdfast } = await import('holdfast');
await Holdfast.open(JSON.parse(options));

for (let count = 0; count < Number(files); count += 1) openSync(process.execPath);
const kept = [];
const missingBytes = () => 0.74 * Number(heapMiB) * 2 ** 20 - getHeapStatistics().used_heap_size;
setInterval(() => {
  globalThis.gc();
  for (let bytes = missingBytes(); bytes > 0; bytes -= 80_000) kept.push(new Array(10_000).fill(0.5));
}, 200);
console.log('ready');
