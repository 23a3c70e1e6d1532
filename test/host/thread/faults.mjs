// Runs first in a thread, and lets it fail when the test says so.
import { open, stat } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import threads, { BroadcastChannel, getEnvironmentData } from 'node:worker_threads';
import { collectGarbage } from '../../garbage.ts';

/** Runs first in a file thread. While the named pipe exists, each write hangs until its other end is closed. */
function holdUpWrites(pipe) {
  const fs = require('node:fs');
  const { writeSync } = fs;
  fs.writeSync = (...given) => {
    if (fs.existsSync(pipe)) fs.readFileSync(pipe);
    return writeSync(...given);
  };
  require('node:module').syncBuiltinESMExports();
}

const fileThreads = [];
threads.Worker = class extends threads.Worker {
  constructor(program, options) {
    const pipe = getEnvironmentData('writes wait for');
    super(pipe ? `(${holdUpWrites})(${JSON.stringify(pipe)}); ${program}` : program, options);
    fileThreads.push(this);
  }
};
syncBuiltinESMExports();

const faults = {
  throw() {
    throw new Error('a bug in the thread');
  },
  exit: () => process.exit(7),
  'end a file thread': (number) => fileThreads[number].terminate(),
  spin() {
    for (;;);
  },
  /**
   * Node.js gives a full heap 16 MiB more to end the thread, and aborts the process if one collection keeps more than that.
   * So a full collection follows each 4 MB. Left to itself, V8 can let 30 MB pass.
   */
  async 'fill the heap'() {
    const kept = [];
    for (;;) {
      for (let count = 0; count < 500; count += 1) kept.push(new Array(1_000).fill(0));
      await collectGarbage();
    }
  },
  /**
   * Opening a named pipe hangs like a write to a broken disk, until someone opens its other end. A thread that ends cancels
   * accesses that have not begun. They begin in order, so the end of a later one shows that this one has.
   */
  'throw while waiting for the disk'(pipe) {
    open(pipe, 'r', () => undefined);
    stat(pipe, () => faults.throw());
  },
};

const orders = new BroadcastChannel('faults');
orders.onmessage = ({ data: [fault, argument] }) => faults[fault](argument);
orders.unref();
