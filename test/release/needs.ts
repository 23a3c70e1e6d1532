import { spawnSync } from 'node:child_process';
import { missingForNamespaces } from '../chaos/namespaces/missing.ts';
import { findProgram } from '../support/find-program.ts';
import type { Need } from './check.ts';

export const program =
  (name: string): Need =>
  () =>
    findProgram(name) === undefined ? `the program ${name} is missing` : undefined;

export const root: Need = () => (process.getuid?.() === 0 ? undefined : 'not run as root');

export const kubernetesContext: Need = ({ context }) => (context ? undefined : 'no --context names a Kubernetes');

export const containerEngine: Need = () => {
  if (!succeeds('docker', 'info')) return 'no container engine answers `docker info`';
  return succeeds('docker', 'compose', 'version') ? undefined : '`docker compose` is missing';
};

export const networkNamespaces: Need = async () => {
  const missing = await missingForNamespaces();
  return missing.length === 0 ? undefined : `it needs ${missing.join(', ')}`;
};

export const glibcOfFuzzer: Need = ({ fuzzNode }) => {
  const question = 'process.report.getReport().header.glibcVersionRuntime ?? ""';
  // If that program does not start, the check must fail, and not be skipped.
  const version = spawnSync(fuzzNode, ['-p', question], { encoding: 'utf8' }).stdout?.trim();
  if (!version || version.localeCompare('2.38', 'en', { numeric: true }) >= 0) return undefined;
  return `Jazzer.js needs glibc 2.38, not ${version}: see --fuzz-node`;
};

const succeeds = (name: string, ...args: readonly string[]): boolean =>
  spawnSync(name, args, { stdio: 'ignore', timeout: 60_000 }).status === 0;
