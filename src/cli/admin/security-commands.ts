import { type Command, Option } from 'commander';
import { addJson, count } from '../common/flags.ts';
import { homePath } from '../common/home-path.ts';
import type { CertificateFlags } from './cert.ts';
import type { TokenFlags } from './token.ts';

const daysDefault = 365;

/** `holdfast cert`: certificates for a first try, or for a small cluster. */
export function addCert(root: Command): void {
  const cert = root.command('cert').description('make certificates with OpenSSL, and at first an authority for them');
  const withFlags = (command: Command): Command =>
    addJson(command)
      .option('--dir <path>', 'directory of the authority and of all certificates', homePath, 'certs')
      .option('--days <count>', 'how long the certificate is valid', count('--days', 3_650), daysDefault)
      .option('--renew', 'replace a certificate and its key; running nodes use the new ones after 10 seconds');
  withFlags(
    cert
      .command('node')
      .description('make the certificate of a node')
      .argument('<node>', 'its node id')
      .argument('[hosts...]', 'names and IP addresses where others connect to it; with --renew, the former ones'),
  ).action(async (node: string, hosts: readonly string[], flags: CertificateFlags) => {
    const { makeNodeCertificate } = await import('./cert.ts');
    makeNodeCertificate(node, hosts, flags);
  });
  withFlags(
    cert
      .command('client')
      .description('make the certificate of a client')
      .argument('<name>', 'its name in permissions and events'),
  ).action(async (name: string, flags: CertificateFlags) => {
    const { makeClientCertificate } = await import('./cert.ts');
    makeClientCertificate(name, flags);
  });
}

/** `holdfast token`. */
export function addToken(root: Command): void {
  const command = root
    .command('token')
    .description('make a secret token for a client, and its line for the file of permissions')
    .argument('<name>', 'the name of the client in permissions and events')
    .addOption(
      new Option('--quiet', 'print only the token; its line for --auth goes to standard error').conflicts('json'),
    )
    .action(async (name: string, flags: TokenFlags) => {
      const { makeToken } = await import('./token.ts');
      makeToken(name, flags);
    });
  addJson(command);
}
