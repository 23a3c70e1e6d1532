import { expect, it } from 'vitest';
import { Incidents } from '../../src/dashboard/incidents.ts';
import { KnownSessions } from '../../src/dashboard/known-sessions.ts';

it('the timeline names a node once while it is replaced', () => {
  const incidents = new Incidents(new KnownSessions());
  const member = (id: string, voter = true) => ({ id, address: `${id}:7400`, voter });
  const old = ['a', 'b', 'c'].map((id) => member(id));

  for (const [index, members] of [[...old, member('c', false)], [...old, member('c')], old].entries()) {
    incidents.take({ kind: 'membership', index, place: 0, time: index, members });
  }

  const sentences = incidents
    .newest(10)
    .map(({ text }) => text.map((part) => (typeof part === 'string' ? part : Object.values(part))).join(''));
  expect(sentences).toEqual(['The voters are a, b, c.', 'The voters are a, b, c; c is being replaced.']);
});
