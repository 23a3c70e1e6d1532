import type { Mutant } from '../mutant.ts';

const balancers = { tests: ['test/node/balancers.long.test.ts'] };
const proxies = { tests: ['test/security/proxies.real.test.ts'] };

/** Bugs of clients and peers behind balancers, proxies and long links. */
export const endpointMutants: readonly Mutant[] = [
  {
    id: 'endpoint-dialled-once',
    guard: 'a client dials the endpoint of its link again, because it may lead to other nodes',
    in: 'NodeSearch',
    find: ' && this.#endpoints.leadsOnlyTo(endpoint, link.view)',
    plant: '',
    killer: balancers,
  },
  {
    id: 'endpoint-behind-others',
    guard: 'a balancer is dialled before the addresses that may be out of reach',
    in: 'Endpoints',
    find: 'this.#isIndirect ? this.#givenFirst(ordered) : ordered',
    plant: 'ordered',
    killer: balancers,
  },
  {
    id: 'endpoint-one-attempt',
    guard: 'an attempt that hangs does not block its endpoint',
    in: 'Attempts',
    find: 'connecting < 2',
    plant: 'connecting < 0',
    killer: balancers,
  },
  {
    id: 'endpoint-first-denial',
    guard: 'one node that refuses a token does not end the search',
    in: 'Endpoints',
    find: 'this.#denials >= refusalsForVerdict && ',
    plant: '',
    killer: balancers,
  },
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
    id: 'endpoint-fixed-limit',
    guard: 'time limits grow after a timeout',
    in: 'GrowingLimit',
    find: 'this.isUsedUpBy(elapsedMs)',
    plant: 'false',
    killer: balancers,
  },
  {
    id: 'endpoint-fixed-fleet-limit',
    guard: 'a process of a fleet waits longer for a node that has answered late',
    in: 'StatusProbes',
    find: 'this.#limitsMs.get(address) ?? stepLimit.firstMs',
    plant: 'stepLimit.firstMs',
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
