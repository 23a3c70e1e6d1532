import type { Mutant } from '../mutant.ts';

const balancers = { tests: ['test/node/balancers.long.test.ts'] };
const proxies = { tests: ['test/security/proxies.real.test.ts'] };

/** Bugs of clients and peers behind balancers, proxies and long links. */
export const endpointMutants: readonly Mutant[] = [
  {
    id: 'endpoint-first-dismissal',
    guard: 'one node that refuses a client does not end its sessions',
    in: 'ClusterReplacement',
    find: ' || this.#refusals < refusalsForVerdict',
    plant: '',
    killer: balancers,
  },
  {
    id: 'endpoint-own-cluster',
    guard: 'a client does not take its own cluster for another one',
    in: 'ClusterReplacement',
    find: ' || clusterId === this.#deps.clusterId()',
    plant: '',
    killer: balancers,
  },
  {
    id: 'endpoint-plaintext-after-reset',
    guard: 'only an answer in plaintext leads to a connection without TLS',
    in: 'reach',
    find: "outcome.kind === 'plaintext' && security.insecure",
    plant: "outcome.kind !== 'trusted' && security.insecure",
    killer: proxies,
  },
  {
    id: 'endpoint-any-name',
    guard: 'a client uses no connection whose certificate is for another host',
    in: 'failureOf',
    find: "outcome.kind === 'trusted' ? distrust(outcome.certificate) : outcome.text",
    plant: "outcome.kind === 'trusted' ? undefined : outcome.text",
    killer: proxies,
  },
  {
    id: 'endpoint-reset-as-verdict',
    guard: 'a reset is no verdict on a certificate',
    in: 'failureOf',
    find: "{ ...outcome, kind: 'unreachable' }",
    plant: "{ kind: 'distrusted', text: outcome.text }",
    killer: proxies,
  },
];
