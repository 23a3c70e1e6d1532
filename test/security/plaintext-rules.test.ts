import { expect, it } from 'vitest';
import { modeOf, modes } from '../../src/host/modes/index.ts';

const listen = '127.0.0.1:7401';
const restricted = { dataDir: 'data', auth: { rules: [] } };
const founders = { a: listen, b: '127.0.0.1:7402', c: '127.0.0.1:7403' };
const check = (options: object) => () => modes[modeOf(options)]({ ...restricted, ...options });

it.each([
  ['an embedded node', {}],
  ['a shared node', { shared: true }],
  ['a node with a thread and a file of rules', { thread: true, auth: 'rules.json' }],
  ['a process of a fleet', { join: 'auto', nodeId: 'a', founders }],
])('%s that listens refuses auth without tls, unless its network is trusted', (_, options) => {
  const refusal = { code: 'INVALID_ARGUMENT', message: expect.stringMatching(/^auth: without TLS.*insecure: true$/) };

  expect(check({ ...options, listen })).toThrow(expect.objectContaining(refusal));
  expect(check({ ...options, listen, insecure: true })).not.toThrow();
});

it('a node that does not listen takes auth without tls', () => {
  expect(check({})).not.toThrow();
});
