import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { rootCertificates } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { alternativeNamesIn, purposesIn } from '../../src/transport/tls/certificate-extensions.ts';
import { namesOf } from '../../src/transport/tls/certificate-names.ts';
import { Authority } from '../support/authority.ts';

it('the names and purposes that are read for Deno are those that Node.js reports', () => {
  const authority = new Authority();
  onTestFinished(() => authority.remove());
  const names = ['URI:app:x, DNS:other', `URI:app:${'x'.repeat(300)}`, 'DNS:*.a.test', 'IP:10.0.0.1', 'IP:fd00::7'];
  const issued = readFileSync(authority.issue('a', { names }).cert);

  for (const certificate of [issued, ...rootCertificates].map((text) => new X509Certificate(text))) {
    expect(alternativeNamesIn(certificate)).toEqual(namesOf(certificate));
    expect(purposesIn(certificate)).toEqual(certificate.keyUsage);
  }
});
