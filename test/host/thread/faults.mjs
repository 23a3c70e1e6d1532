// Runs first in a thread, and lets it fail when the test says so.
import { open, stat } from 'node:fs';
import { BroadcastChannel } from 'node:worker_threads';

const faults = {
  throw() {
    throw new Error('a bug in the thread');
  },
  exit: () => process.exit(7),
  spin() {
    for (;;);
  },
  'fill the heap'() {
    for (let list; ; ) list = [list, new Array(1_000).fill(0)];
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
