// Holds a lock and, once told to, blocks its event loop; then it reports the state of its handle before anything else
// has run.
// Arguments: `open` or `connect` with the JSON of its options, the name of the lock, and for how many milliseconds to
// block.
import { Holdfast } from 'holdfast';

const [method, options, name, blockMs] = process.argv.slice(2);
const provider = await Holdfast[method](JSON.parse(options));
const handle = await provider.acquireLock(name);
const { signal } = handle;
const events = [];
for (const event of ['jeopardy', 'recovered', 'lost']) handle.on(event, () => events.push(event));

process.once('message', async () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(blockMs));
  const abortedBefore = signal.aborted;
  const { isHeld } = handle;
  process.send({ kind: 'awake', isHeld, abortedBefore, abortedAfter: signal.aborted });
  const error = await handle.release().then(
    () => undefined,
    ({ code }) => code,
  );
  process.send({ kind: 'released', error, wasLost: events.includes('lost') });
  await provider.close();
  process.disconnect();
});
process.send({ kind: 'holding', token: handle.fencingToken });
