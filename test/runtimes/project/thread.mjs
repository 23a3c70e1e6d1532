// Uses a node and a client with `thread: true`, in the folder that `FOLDER` names. It prints what it has seen as a line of
// JSON, and then nothing may keep the process alive.
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { Holdfast } from 'holdfast';

const sessionTtl = 5_000;
const inThread = { thread: true, sessionTtl, maxEventLoopBlock: 60_000 };
const nodeOptions = { dataDir: join(process.env.FOLDER, 'data'), listen: '127.0.0.1:0' };

/** The threads that Holdfast has sent a message, in the order of their start. */
const threads = new Set();
const { postMessage } = Worker.prototype;
Worker.prototype.postMessage = function (...args) {
  // Node.js runs loaders, such as that of Yarn, in a thread of a subclass.
  if (this.constructor === Worker) threads.add(this);
  return postMessage.apply(this, args);
};

/** Blocks the event loop for longer than the TTL. Returns whether the handles were held all the time. */
function heldDuringBlock(handles) {
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const until = performance.now() + 1.1 * sessionTtl;
  while (performance.now() < until && handles.every(({ isHeld }) => isHeld)) Atomics.wait(cell, 0, 0, 20);
  return handles.every(({ isHeld }) => isHeld);
}

/** Ends the thread while it has requests. Then opens the directory again in this process. */
async function afterForcedEnd(node, handle) {
  const last = await node.acquireLock('last');
  const writes = Promise.allSettled(Array.from({ length: 100 }, (_, at) => node.acquireLock(`busy/${at}`)));
  void [...threads][0].terminate();
  const { code } = await node.whenFailed();
  const { isHeld } = handle;
  await Promise.all([writes, node.close()]);
  const reopened = await Holdfast.open({ ...nodeOptions, ...inThread });
  const { fencingToken } = await reopened.acquireLock('afterwards');
  await reopened.close();
  return { code, isHeld, hasTokenRisen: fencingToken > last.fencingToken };
}

async function observe() {
  const node = await Holdfast.open({ ...nodeOptions, ...inThread });
  const client = await Holdfast.connect({ endpoints: [node.status().members[0].address], ...inThread });
  const handles = [await node.acquireLock('of the node'), await client.acquireLock('of the client')];
  const { appliedIndex } = node.status();
  const isHeld = heldDuringBlock(handles);
  const isMeasured = /^holdfast_cluster_holds\b.* 2$/m.test(node.metrics());
  await handles[1].release();
  const isStatusCurrent = node.status().appliedIndex > appliedIndex;
  await client.close();
  return { isHeld, isMeasured, isStatusCurrent, forcedEnd: await afterForcedEnd(node, handles[0]) };
}

console.log(JSON.stringify(await observe()));
