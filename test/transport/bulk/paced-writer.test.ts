import { PassThrough, Writable } from 'node:stream';
import { expect, it, vi } from 'vitest';
import { systemClock } from '../../../src/platform/index.ts';
import { confirmedBytes, PacedWriter } from '../../../src/transport/bulk/paced-writer.ts';
import { FlowWindow } from '../../../src/transport/streams/flow-window.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';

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

/** A writer on a link that records how long data had to queue on it. */
function linkOf(bytesPerMs: number, roundTripMs = 4) {
  const clock = new VirtualClock();
  const link = { bytesPerMs, freeAt: 0, longestWaitMs: 0, arrivedBytes: 0 };
  const socket = new Writable({
    highWaterMark: 2 ** 30,
    write(bytes, _, done) {
      for (let at = 0; at < bytes.length; at += confirmedBytes) {
        const length = Math.min(confirmedBytes, bytes.length - at);
        link.freeAt = Math.max(link.freeAt, clock.now()) + length / link.bytesPerMs;
        clock.after(link.freeAt + roundTripMs - clock.now(), () => {
          link.arrivedBytes += length;
          writer.arrived(length);
        });
      }
      link.longestWaitMs = Math.max(link.longestWaitMs, link.freeAt - clock.now());
      done();
    },
  });
  const writer = new PacedWriter(socket, clock, new FlowWindow(1.3), () => undefined);
  writer.measured(roundTripMs);
  return { clock, link, writer };
}

it.each([256, 16])('writes of %d KiB use a slow link fully, and do not fill its buffers', (kibibytes) => {
  const { clock, link, writer } = linkOf(5_000);

  for (let sent = 0; sent < 8_192; sent += kibibytes) writer.write(Buffer.alloc(kibibytes * 1_024));
  clock.pass(1_000);

  expect(link.arrivedBytes).toBeGreaterThan(4_900_000);
  expect(link.longestWaitMs).toBeLessThan(100);
});

it('the queue gets short again after a link has become slower', () => {
  const { clock, link, writer } = linkOf(20_000);
  writer.write(Buffer.alloc(32 * 1_024 * 1_024));
  clock.pass(500);

  link.bytesPerMs = 2_000;
  clock.pass(3_000);
  expect(link.longestWaitMs).toBeGreaterThan(500);
  link.longestWaitMs = 0;
  clock.pass(1_000);

  expect(link.longestWaitMs).toBeGreaterThan(0);
  expect(link.longestWaitMs).toBeLessThan(100);
});

it('the window grows on a fast link with a long round trip', () => {
  const { clock, link, writer } = linkOf(125_000, 100);

  writer.write(Buffer.alloc(8 * 1_024 * 1_024));
  clock.pass(1_000);

  // The first window alone would carry 2.5 MiB in this time.
  expect(link.arrivedBytes).toBe(8 * 1_024 * 1_024);
});
