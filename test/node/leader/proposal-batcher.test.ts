import { expect, it } from 'vitest';
import type { Core } from '../../../raft/index.ts';
import { defaultNodeLimits } from '../../../src/node/index.ts';
import { ProposalBatcher } from '../../../src/node/leader/proposal-batcher.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { type Clock, type Logger, silentLogger, systemClock } from '../../../src/platform/index.ts';
import { NodeClock, VirtualTime } from '../../../src/testing/index.ts';
import { accepted } from '../../raft/messages.ts';
import { leaderOver } from '../../raft/node.ts';
import { acquire } from '../../table/table-harness.ts';
import { idleHandlers } from '../forwarding/forward-handlers.ts';

const batcherOf = (core: Core, clock: Clock, logger: Logger = silentLogger): ProposalBatcher =>
  new ProposalBatcher({
    enqueueDelay: { delays: () => false },
    core,
    options: { clock, logger, limits: defaultNodeLimits },
    requests: idleHandlers.requests,
    level: () => 1,
    refused: () => undefined,
    beforeProposing: () => undefined,
    lacksSpace: () => false,
    delayed: () => undefined,
    tokenRaise: () => undefined,
  });

it('a malformed command never enters the log, where it would stop every node, and others are not affected', () => {
  const node = leaderOver([]).receive(accepted({ term: 1, match: 1 }));
  const errors: object[] = [];
  const logger = { ...silentLogger, error: (fields: object) => void errors.push(fields) };
  const clock = new NodeClock(new VirtualTime());
  const proposals = batcherOf(node.core, clock, logger);
  const receipts: string[] = [];
  node.outbox.length = 0;

  proposals.add([acquire([1, 1], 'a\u0007')], (receipt) => receipts.push(receipt));
  proposals.add([acquire([1, 2], 'b')], () => {});
  proposals.flush(node.now);
  node.drain();

  expect(receipts).toEqual(['slow-down']);
  expect(errors).toMatchObject([{ command: 'acquire', reason: expect.stringContaining('control character') }]);
  const entries = node.sent('append').flatMap((append) => append.entries.filter(({ kind }) => kind === 'commands'));
  expect(entries.flatMap(({ payload }) => decodeBatch(payload).commands)).toEqual([acquire([1, 2], 'b')]);
});

it('a wall clock before 1970 gives no negative timestamp, which would stop every node', () => {
  const node = leaderOver([]).receive(accepted({ term: 1, match: 1 }));
  const proposals = batcherOf(node.core, { ...systemClock, wall: () => -5_000 });
  node.outbox.length = 0;

  proposals.add([acquire([1, 1], 'a')], () => {});
  proposals.flush(node.now);
  node.drain();

  const entries = node.sent('append').flatMap((append) => append.entries.filter(({ kind }) => kind === 'commands'));
  expect(entries.map(({ payload }) => decodeBatch(payload).stamp)).toEqual([0]);
});
