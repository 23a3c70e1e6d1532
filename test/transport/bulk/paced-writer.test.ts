import { PassThrough } from 'node:stream';
import { expect, it, vi } from 'vitest';
import { systemClock } from '../../../src/platform/index.ts';
import { confirmedBytes, PacedWriter } from '../../../src/transport/bulk/paced-writer.ts';
import { FlowWindow } from '../../../src/transport/streams/flow-window.ts';

it('a writer that waits for its window resumes after a confirmation, even without a drain event', () => {
  const window = new FlowWindow(1);
  const socket = new PassThrough({ highWaterMark: 4 * window.bytes });
  const unblocked = vi.fn();
  const writer = new PacedWriter(socket, systemClock, window, unblocked);
  const bytes = window.bytes;

  writer.write(Buffer.alloc(bytes + confirmedBytes));
  expect([writer.isBlocked, socket.readableLength]).toEqual([true, bytes]);
  writer.arrived(bytes);

  expect([writer.isBlocked, socket.readableLength]).toEqual([false, bytes + confirmedBytes]);
  expect(unblocked).toHaveBeenCalledOnce();
});
