// Commands from the manual, so that the test types what an operator would.
import { readFileSync } from 'node:fs';

const recoveryPageOf = ({ isFleet }) => `docs/recovery/${isFleet ? 'kubernetes-fleet' : 'kubernetes'}.md`;

/** The shell blocks of a section with its numbered steps, changed for this manifest as the manual tells the reader to. */
export function blocksOf(heading, manifest, page = recoveryPageOf(manifest)) {
  const text = readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8');
  const section = text.split(`\n${heading}\n`)[1]?.split(/^##+ (?!\d+\. )/m)[0] ?? '';
  const blocks = [...section.matchAll(/^```sh\n([\s\S]*?)^```$/gm)].map(([, code]) => manifest.adapt(code));
  if (blocks.length === 0) throw new Error(`${page} has no commands under "${heading}"`);
  return blocks;
}
