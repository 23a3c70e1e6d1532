import { expect, it } from 'vitest';
import { ClusterCalls, type ClusterCallsDeps } from '../../src/api/provider/cluster-calls.ts';
import type { AdminOutcome } from '../../src/gateway/index.ts';
import { errorForAnswer } from '../../src/session/index.ts';
import { VirtualClock } from './virtual-clock.ts';

const refused: AdminOutcome = { ok: false, failure: { code: 'OVERLOADED', text: 'too many' } };

it.each<[string, string, AdminOutcome[]]>([
  ['first', 'not-applied', [refused]],
  ['second', 'unknown', [{ ok: true }, refused]],
])('a change whose %s step is refused has the outcome %s', async (_, outcome, answers) => {
  const administer = (_request: unknown, done: (answer?: AdminOutcome) => void): void => done(answers.shift());
  const deps = { gateway: { administer }, clock: new VirtualClock(), isClosed: () => false };
  const calls = new ClusterCalls(deps as unknown as ClusterCallsDeps);

  const change = calls.administer(undefined, (requests) => requests.raiseLevel().then(() => requests.unseal()));

  await expect(change).rejects.toMatchObject({ code: 'OVERLOADED', outcome });
});

it('the answer that a session had ended leaves open whether an earlier copy of the request was applied', () => {
  expect(errorForAnswer({ name: 'k' }, { kind: 'session-expired' })).toMatchObject({ outcome: 'unknown' });
});
