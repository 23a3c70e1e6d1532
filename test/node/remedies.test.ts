import { expect, it } from 'vitest';
import { recoveryOf } from '../../src/node/failure.ts';
import { foundedCluster } from './fleet-clients.ts';
import { add, ask, resize } from './member-cluster.ts';

it.each([
  ['no members', undefined, '"A single node"'],
  ['itself as the only member', { a: 'a:1' }, '"A single node"'],
  ['other members', { a: 'a:1', b: 'b:1', c: 'c:1' }, 'replace the node'],
])('a quarantined node with %s gets steps that it can take', (_, members, step) => {
  expect(recoveryOf({ nodeId: 'a', members })).toContain(step);
});

it.each([add('d'), resize(5)])('a fleet that lacks a node for $kind is not told to use --join', (request) => {
  const text = expect.stringMatching(/: start (its process|more processes), which join/);

  expect(ask(foundedCluster(), request)).toMatchObject({ ok: false, failure: { text } });
});
