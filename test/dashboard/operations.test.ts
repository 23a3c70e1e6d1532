import { expect, it } from 'vitest';
import { operate } from '../../src/dashboard/operations.ts';
import { refusalOf } from '../../src/dashboard/refusal.ts';
import { createTestCluster } from '../../src/testing/public.ts';

it('a failed release says that it may have happened only if its request has left', async () => {
  await using cluster = await createTestCluster();
  const { fencingToken: token } = await cluster.client('holder').acquireLock('ledger');
  const operator = cluster.client('operator');
  await operator.acquireLock('unrelated');
  const release = () =>
    cluster.settle(
      operate(operator, 'release', { name: 'ledger', token, actor: 'ops', reason: 'stuck' }).catch(refusalOf),
    );
  cluster.isolate('operator');

  const [sent, unsent] = [await release(), await release()];

  expect([sent, unsent]).toMatchObject([{ status: 503 }, { status: 503 }]);
  expect(sent.text).toMatch(/\. The change may have happened, or may still$/);
  expect(unsent.text).not.toContain('may have happened');
});
