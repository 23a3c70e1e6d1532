import { expect, it } from 'vitest';
import type { Failure } from '../../../src/gateway/index.ts';
import { HostInbox } from '../../../src/host/contract/index.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';

it('a failure from before the provider reaches it after its constructor has returned', () => {
  const [inbox, clock] = [new HostInbox(), new VirtualClock()];
  const failure: Failure = { code: 'BACKEND', text: 'the disk has failed' };
  const seen: Failure[] = [];
  inbox.failed(failure);

  inbox.deliverTo({ failed: (each) => seen.push(each), metrics: () => undefined }, clock);
  const atOnce = [...seen];
  clock.pass(1);

  expect([atOnce, seen]).toEqual([[], [failure]]);
});
