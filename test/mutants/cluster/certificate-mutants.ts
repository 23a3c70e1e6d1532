import type { Mutant } from '../mutant.ts';

const verdicts = { tests: ['test/security/scenarios/verdicts.real.test.ts'] };
const renewal = { tests: ['test/security/renewal.real.test.ts'] };
const secrets = { tests: ['test/security/secrets.real.test.ts'] };

/** Bugs in the checks of certificates, and in the handling of secrets. */
export const certificateMutants: readonly Mutant[] = [
  {
    id: 'certificate-reload-unjudged',
    guard: 'files that fail a handshake never replace those that work',
    in: 'CertificateStore',
    find: 'if (objection !== undefined) throw new Error(objection);',
    plant: '',
    killer: verdicts,
  },
  {
    id: 'certificate-start-unjudged',
    guard: 'a node does not start with files that nobody can connect to',
    in: 'CertificateStore',
    find: 'if (fatal !== undefined) throw certificateError(fatal.text, expiresAt <= Date.now());',
    plant: '',
    killer: verdicts,
  },
  {
    id: 'certificate-other-host',
    guard: 'a renewed certificate is for the advertised host',
    in: 'hostFaults',
    find: 'host === undefined || isValidFor(own, host)',
    plant: 'true',
    killer: verdicts,
  },
  {
    id: 'certificate-lost-hosts',
    guard: 'without an advertised host, a renewed certificate keeps one of its hosts',
    in: 'lostHosts',
    find: 'hosts.length === 0 ||',
    plant: 'true ||',
    killer: verdicts,
  },
  {
    id: 'certificate-other-authority',
    guard: 'a running node takes only files that shake hands with its former ones',
    in: 'objectionTo',
    find: '!isInUse ||',
    plant: 'true ||',
    killer: verdicts,
  },
  {
    id: 'certificate-removed-authority',
    guard: 'open connections are checked when an authority is removed, also an intermediate one',
    in: 'TlsAcceptor',
    find: 'former.authorities.some((each) => !isAmong(each, next.authorities))',
    plant: 'false',
    killer: renewal,
  },
  {
    id: 'certificate-own-chain-trusted',
    guard: 'an intermediate authority that was removed does not count because it is in the chain of the node',
    in: 'readCertificates',
    find: '[...authorities, ...sentWith(other)]',
    plant: '[...known, ...sentWith(other)]',
    killer: renewal,
  },
  {
    id: 'certificate-own-links-stay',
    guard: 'a node ends its own links to peers that it does not trust any more',
    in: 'GrpcTransport',
    find: '[...links, ...this.#listener.secured]',
    plant: 'this.#listener.secured',
    killer: renewal,
  },
  {
    id: 'certificate-stale-takeover',
    guard: 'a process that takes over a shared node reads the files first',
    in: 'NodeHost',
    find: '    await this.reload();\n',
    plant: '',
    killer: renewal,
  },
  {
    id: 'secret-as-path',
    guard: 'a secret that is given instead of a path is not shown',
    in: 'withoutSecret',
    find: '!isClearlyPath(path)',
    plant: 'false',
    killer: secrets,
  },
];
