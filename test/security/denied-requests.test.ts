import { expect, it } from 'vitest';
import { DeniedRequests } from '../../src/server/denied-requests.ts';

const request = { kind: 'acquire', session: 1, sequence: 7, mark: 3, name: 'x', mode: 'X', waits: true } as const;

it('a request is denied only if its sequence was not used in the cluster before', () => {
  const denied = new DeniedRequests();
  const without = denied.add(request, 'no');

  expect(without).toMatchObject({ kind: 'begun', session: 1, sequence: 7, mark: 3 });
  expect(denied.settle(1, 8, { kind: 'not-held' })).toBeUndefined();
  expect(denied.settle(1, 7, { kind: 'not-held' })).toEqual({ denied: 'no' });
  denied.add(request, 'no');
  expect(denied.settle(1, 7, { kind: 'mismatch' })).toEqual({ repeat: request });
  expect(denied.settle(1, 7, { kind: 'mismatch' })).toBeUndefined();
});
