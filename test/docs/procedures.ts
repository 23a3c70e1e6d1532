import { type Block, blocksOf, type Document } from './markdown.ts';

/** The ways to run nodes for which docs/backup.md has commands. A comment such as `<!-- for serve fleet -->` precedes each block. */
export const modes = ['serve', 'embedded', 'fleet', 'kubernetes', 'kubernetes-fleet'] as const;

export type Mode = (typeof modes)[number];

/** The modes that a block is meant for. Undefined if it names none. */
export const modesOf = ({ lead }: Block): readonly string[] | undefined =>
  /^<!-- for (.+) -->$/.exec(lead)?.[1]?.split(' ');

/** The shell blocks of a section. Its numbered steps belong to it, and any other heading ends it. */
export function shellBlocksOf(page: Document, heading: string): readonly Block[] {
  const after = page.text.split(`\n${heading}\n`)[1];
  if (after === undefined) throw new Error(`${page.path} has no heading "${heading}"`);
  const text = after.split(/^##+ (?!\d+\. )/m)[0] ?? '';
  return blocksOf({ ...page, text }).filter(({ language }) => language === 'sh');
}

/** What an operator types in a section, block by block. */
export const commandsOf = (page: Document, heading: string, mode: Mode): readonly string[] =>
  shellBlocksOf(page, heading)
    .filter((block) => modesOf(block)?.includes(mode) ?? true)
    .map(({ code }) => code);
