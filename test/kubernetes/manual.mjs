// Commands from the manual, so that the test types what an operator would.
import { document } from '../docs/markdown.ts';
import { commandsOf } from '../docs/procedures.ts';

/** The shell blocks of a section with its numbered steps, changed for this manifest as the manual tells the reader to. */
export function blocksOf(heading, manifest, page = 'docs/recovery/kubernetes.md') {
  const blocks = commandsOf(document(page), heading, manifest.isFleet ? 'fleet' : 'serve');
  if (blocks.length === 0) throw new Error(`${page} has no commands under "${heading}"`);
  return blocks.map((code) => manifest.adapt(code));
}
