// Holds a lock until it is lost, and prints the error. It has no logger. A line on standard input blocks its event loop for
// that many milliseconds.
// Arguments: the JSON of the options of a node or client, the name of the lock, and the JSON of the lock's options.
import { once } from 'node:events';
import { Holdfast } from 'holdfast';

const [options, name, lockOptions] = process.argv.slice(2);
const settings = JSON.parse(options);
const provider = await ('dataDir' in settings ? Holdfast.open(settings) : Holdfast.connect(settings));
const { signal } = await provider.acquireLock(name, JSON.parse(lockOptions));
process.stdin.on('data', (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(String(ms))));
console.log('holding');
if (!signal.aborted) await once(signal, 'abort');
console.log(signal.reason.message);
