// Commands from the manual, so that the test types what an operator would.
import { readFileSync } from 'node:fs';

/** The shell blocks of a procedure that are meant for this manifest, changed as the manual tells the reader to. */
export function blocksOf(heading, { isFleet, adapt }, page = 'docs/backup.md') {
  const mode = isFleet ? 'kubernetes-fleet' : 'kubernetes';
  const text = readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8');
  const section = text.split(`\n${heading}\n`)[1]?.split(/^## /m)[0] ?? '';
  const blocks = [...section.matchAll(/^<!-- for (.+) -->\n```sh\n([\s\S]*?)^```$/gm)]
    .filter(([, modes]) => modes.split(' ').includes(mode))
    .map(([, , code]) => adapt(code));
  if (blocks.length === 0) throw new Error(`${page} has no commands for ${mode} under "${heading}"`);
  return blocks;
}
