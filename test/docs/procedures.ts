import { type Block, blocksOf, type Document } from './markdown.ts';

/** The ways to run nodes. A comment such as `<!-- for serve fleet -->` precedes a block that is not for all. */
export type Mode = 'serve' | 'embedded' | 'fleet';

/** The modes that a block is meant for. Undefined if it names none. */
const modesOf = ({ lead }: Block): readonly string[] | undefined => /^<!-- for (.+) -->$/.exec(lead)?.[1]?.split(' ');

/** The shell blocks of a section. Its numbered steps belong to it, and any other heading ends it. */
function shellBlocksOf(page: Document, heading: string): readonly Block[] {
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
