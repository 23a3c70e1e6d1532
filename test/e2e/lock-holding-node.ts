import { readFileSync } from 'node:fs';
import { checkJournals } from '../linearizability/journals.ts';
import type { ProcessCluster } from '../support/process-cluster.ts';
import type { Program } from '../support/program.ts';
import { Subprocess } from '../support/subprocess.ts';
import { entryUrlOf } from './released-build.ts';

/**
 * An embedded node of any release, with these further options. It prints a line when it is a member and holds a lock of
 * its own, and closes at SIGTERM.
 */
export function lockHoldingNode(more: Readonly<Record<string, unknown>> = {}): Program {
  return ({ nodeId, listen, dataDir, members, release }) => {
    const membership = more['join'] === 'auto' ? { founders: members } : { members };
    const limits = { checkpointEntries: 64, keptEntries: 64 };
    const options = { nodeId, listen, dataDir, journal: journalBeside(dataDir), limits, ...membership, ...more };
    return new Subprocess(['--input-type=module', '-e', script, entryUrlOf(release), JSON.stringify(options)]);
  };
}

/** Waits for that line. Rejects with the errors of a node that ends before. */
export const untilHolding = async (node: Subprocess | Promise<Subprocess>): Promise<string> => (await node).nextLine();

/** The contradictions between the debug traces of all such nodes and all their runs. */
export function disagreementsIn(cluster: ProcessCluster): readonly string[] {
  const traces = cluster.allIds.map((id) => readFileSync(journalBeside(cluster.dataDir(id)), 'utf8'));
  const { violations, states } = checkJournals(traces, cluster.allIds.slice(cluster.ids.length));
  if (states === 0 && violations.length === 0) return ['no table was compared'];
  return violations.map(({ rule, text }) => `${rule}: ${text}`);
}

const journalBeside = (dataDir: string): string => `${dataDir}.jsonl`;

const script = `
  const [entry, options] = process.argv.slice(1);
  const { Holdfast } = await import(entry);
  const settings = JSON.parse(options);
  const node = await Holdfast.open(settings);
  process.once('SIGTERM', () => void node.close().then(() => process.exit(0)));
  await node.acquireLock('node/' + settings.nodeId);
  while (settings.join === 'auto' && node.role === 'client') await new Promise((resolve) => node.once('role', resolve));
  console.log('ready');`;
