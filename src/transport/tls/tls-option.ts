import { type CertificateSources, clientSourcesIn, sourcesIn } from './certificate-sources.ts';
import { CertificateStore } from './certificate-store.ts';
import type { NodeUse } from './certificates.ts';
import { nodeRefusal } from './node-identity.ts';

/** The option `tls` of a node, with its files read. */
export interface NodeTls {
  readonly certificates: CertificateStore;
  readonly nodeNames: readonly string[] | undefined;
}

/** `given`: a directory, or the files. Throws an Error if they are wrong. */
export function nodeTlsOf(
  given: string | (CertificateSources & { readonly nodeNames?: readonly string[] | undefined }),
  { nodeId, host, isTlsOptional }: Pick<NodeUse, 'host' | 'isTlsOptional'> & { readonly nodeId: string },
): NodeTls {
  const { nodeNames, ...sources } = typeof given === 'string' ? { ...sourcesIn(given), nodeNames: undefined } : given;
  const claim = { nodeId, hosts: host === undefined ? [] : [host] };
  const refusal: NodeUse['refusal'] = (certificate) => nodeRefusal(certificate, claim, nodeNames);
  return { nodeNames, certificates: new CertificateStore(sources, { kind: 'node', refusal, host, isTlsOptional }) };
}

/** The same for a client. */
export function clientTlsOf(given: string | CertificateSources): CertificateStore {
  const sources = typeof given === 'string' ? clientSourcesIn(given) : given;
  if ((sources.cert === undefined) !== (sources.key === undefined)) {
    throw new Error('cert and key belong together, and one of them is missing');
  }
  return new CertificateStore(sources, { kind: 'client' });
}
