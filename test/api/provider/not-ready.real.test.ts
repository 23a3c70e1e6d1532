import { afterEach, beforeEach, expect, it } from 'vitest';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { freePorts } from '../../support/ports.ts';
import { outcomeOf } from '../pair.ts';

let cluster: InProcessCluster;
beforeEach(async () => {
  cluster = await InProcessCluster.prepare();
});
afterEach(() => cluster.stop());

it('a node whose peers are down reports that nothing listens at their addresses', async () => {
  const error = await outcomeOf(cluster.open('a', { readyTimeout: 1_000 }));

  expect(error).toMatchObject({
    code: 'NOT_READY',
    message: expect.stringMatching(/b \(127\.0\.0\.1:\d+\): nobody listens there; c \(.+\): nobody listens there/),
    cause: { code: 'CONNECTION' },
  });
});

it('nodes that were given different members report the mismatch', async () => {
  const { a = '', b = '', c = '' } = cluster.members;

  const errors = await Promise.all([
    outcomeOf(cluster.open('a', { members: { a, b }, readyTimeout: 4_000 })),
    outcomeOf(cluster.open('b', { members: { a, b, c }, readyTimeout: 4_000 })),
  ]);

  const message = expect.stringContaining('were started with different members');
  expect(errors).toEqual(errors.map(() => expect.objectContaining({ code: 'NOT_READY', message })));
});

it('a new node reports that it listens at another address than the members expect', async () => {
  const [port = 0] = await freePorts(1);
  const { a = '' } = cluster.members;

  const error = await outcomeOf(cluster.open('a', { listen: `127.0.0.1:${port}`, readyTimeout: 500 }));

  const message = expect.stringContaining(`others look for it at ${a} but it is at 127.0.0.1:${port}`);
  expect(error).toMatchObject({ code: 'NOT_READY', message });
});
