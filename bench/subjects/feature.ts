import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { freePorts } from '../../test/support/ports.ts';
import type { HoldfastClientSettings, HoldfastNodeSettings } from '../adapters/settings.ts';

/** Optional parts of Holdfast whose cost can be measured. */
export const features = ['tls', 'rules', 'scrape', 'thread'] as const;

export type Feature = (typeof features)[number];

/** What a cluster with a feature is opened with, in addition to the default options. */
export interface FeatureOptions {
  readonly nodes: Readonly<Record<string, HoldfastNodeSettings['options']>>;
  readonly client: HoldfastClientSettings['options'];
  /** Ends what the feature does beside the cluster. */
  readonly stop: () => void;
}

interface FeatureParts {
  readonly nodeIds: readonly string[];
  /** Where Holdfast is built. */
  readonly root: string;
  readonly folder: string;
}

const none: FeatureOptions = { nodes: {}, client: undefined, stop: () => undefined };

/** The options of all `chosen` features together. */
export async function featureOptions(chosen: readonly Feature[], parts: FeatureParts): Promise<FeatureOptions> {
  const all = await Promise.all([...new Set(chosen)].map((feature) => optionsOf(feature, parts)));
  const merge = (one: FeatureOptions, other: FeatureOptions): FeatureOptions => ({
    nodes: Object.fromEntries(parts.nodeIds.map((id) => [id, { ...one.nodes[id], ...other.nodes[id] }])),
    client: { ...one.client, ...other.client },
    stop: () => {
      one.stop();
      other.stop();
    },
  });
  return all.reduce(merge, none);
}

async function optionsOf(feature: Feature, parts: FeatureParts): Promise<FeatureOptions> {
  switch (feature) {
    case 'tls':
      return tls(parts);
    case 'rules':
      return rules(parts);
    case 'scrape':
      return await scrape(parts);
    case 'thread':
      return threads(parts);
    default:
      return feature satisfies never;
  }
}

/** Makes a folder in `directory` for each node, and the folder `bench` for clients. */
export function makeCertificates(directory: string, { nodeIds, root }: Omit<FeatureParts, 'folder'>): void {
  const make = (...args: readonly string[]): void => {
    const program = join(root, 'dist/src/cli/main.js');
    execFileSync(process.execPath, [program, 'cert', ...args, '--dir', directory]);
  };
  for (const id of nodeIds) make('node', id, '127.0.0.1');
  make('client', 'bench');
}

function tls({ nodeIds, root, folder }: FeatureParts): FeatureOptions {
  const directory = join(folder, 'certificates');
  makeCertificates(directory, { nodeIds, root });
  const nodes = Object.fromEntries(nodeIds.map((id) => [id, { tls: join(directory, id) }]));
  return { ...none, nodes, client: { tls: join(directory, 'bench') } };
}

function rules({ nodeIds }: FeatureParts): FeatureOptions {
  const token = 'bench';
  const hash = `sha256:${createHash('sha256').update(token).digest('hex')}`;
  const list = [
    { who: 'other', acquire: ['other/*'] },
    { who: 'bench', acquire: ['invoices/*', 'ledger', '*'], inspect: ['*'] },
  ];
  const auth = { tokens: { bench: hash }, rules: list };
  return { ...none, nodes: Object.fromEntries(nodeIds.map((id) => [id, { auth, insecure: true }])), client: { token } };
}

/** The setup that the README recommends, in which a client has no thread. */
function threads({ nodeIds }: FeatureParts): FeatureOptions {
  return { ...none, nodes: Object.fromEntries(nodeIds.map((id) => [id, { thread: true }])) };
}

const scrapeMs = 1_000;

/** All nodes are asked for their metrics, as Prometheus does. */
async function scrape({ nodeIds }: FeatureParts): Promise<FeatureOptions> {
  const addresses = (await freePorts(nodeIds.length)).map((port) => `127.0.0.1:${port}`);
  const ask = async (address: string): Promise<void> => {
    const response = await fetch(`http://${address}/metrics`).catch(() => undefined);
    await response?.text();
  };
  const timer = setInterval(() => void Promise.all(addresses.map(ask)), scrapeMs);
  const nodes = Object.fromEntries(nodeIds.map((id, at) => [id, { healthListen: addresses[at] }]));
  return { ...none, nodes, stop: () => clearInterval(timer) };
}
