import { onTestFinished, vi } from 'vitest';
import { LockService } from '../../src/server/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import type { Value } from '../../src/transport/index.ts';

export interface NarrowLink {
  kBPerSecond: number;
  /** The longest time that a frame has spent in the link. */
  worstDelayMs: number;
  /** How often a node has had to wait until the link had drained. */
  stalls: number;
}

const { accept } = LockService.prototype;

/**
 * Sends what nodes write to new client connections through one link with a limited rate. The rest waits in the network. A
 * node notices that only if more than `bufferBytes` wait.
 */
export function narrowLink(
  { time }: SimulatedCluster,
  kBPerSecond: number,
  bufferBytes = Number.POSITIVE_INFINITY,
): NarrowLink {
  const link = { kBPerSecond, worstDelayMs: 0, stalls: 0 };
  let freeAt = 0;
  const spy = vi.spyOn(LockService.prototype, 'accept');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: LockService, hello, channel) {
    let waitingBytes = 0;
    let isFull = false;
    const deliver = (frame: Value, bytes: number): void => {
      const isOpen = channel.send(frame);
      waitingBytes -= bytes;
      if (!isOpen || !isFull || waitingBytes > 0) return;
      isFull = false;
      link.stalls += 1;
      if ('handlers' in accepted) accepted.handlers.drained();
    };
    const send = (frame: Value): boolean => {
      const bytes = JSON.stringify(frame).length;
      freeAt = Math.max(freeAt, time.now) + bytes / link.kBPerSecond;
      link.worstDelayMs = Math.max(link.worstDelayMs, freeAt - time.now);
      time.at(freeAt - time.now, () => deliver(frame, bytes));
      waitingBytes += bytes;
      isFull ||= waitingBytes > bufferBytes;
      return !isFull;
    };
    const accepted = accept.call(this, hello, { ...channel, send });
    return accepted;
  });
  return link;
}
