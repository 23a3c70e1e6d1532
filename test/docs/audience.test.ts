import { describe, expect, it } from 'vitest';
import { document, documents, linksOf, resolved } from './markdown.ts';

/** The index, and the pages that it lists for contributors. */
const mayLinkToInternals = /^docs\/(?:README|formats|dependencies)\.md$/;

const pagesForUsers = documents.filter(
  ({ path }) => /^(?:README|CHANGELOG|docs\/(?:recovery\/)?[\w-]+)\.md$/.test(path) && !mayLinkToInternals.test(path),
);

const pagesOfRecommendedSetup = [
  'production',
  'security',
  'monitoring',
  'administration',
  'upgrades',
  'backup',
  'recovery/machines',
  'troubleshooting',
  'configuration',
  'errors',
].map((name) => `docs/${name}.md`);

/** A link to the page of fleets, or the mark of a step or a block that other readers skip. */
const markedForFleets = /\]\((?:\.\.\/)?fleets\.md|^\*\*Fleet:|^<!-- for fleet -->$/;

/** The pages that messages of this and the last release name, with the headings that they quote. A running release cannot learn of a move. */
const cited: Readonly<Record<string, readonly string[]>> = {
  administration: ['Adding nodes', 'From one node to three', 'Quotas'],
  backup: ['A disk is lost', 'A single node', 'The majority is lost'],
  balancers: ['Proxies for HTTP/2'],
  configuration: [],
  deployment: ['Open files'],
  fleets: ['Never founding again'],
  guarantees: ['Assumptions'],
  limits: [],
  platforms: [],
  production: [],
  'recovery/fleet': ['The majority is lost'],
  'recovery/machines': ['The majority is lost'],
  security: ['Permissions'],
  threads: [],
  troubleshooting: ['A node is sick', 'Most nodes are down', 'Two clusters'],
  upgrades: [],
};

describe('the manual', () => {
  it('sends no user into the internals', () => {
    const links = pagesForUsers.flatMap((from) => linksOf(from).map((link) => `${from.path}: ${resolved(from, link)}`));

    expect(pagesForUsers.length).toBeGreaterThan(30);
    expect(links.filter((link) => link.includes('docs/internals/'))).toEqual([]);
  });

  it.each(pagesOfRecommendedSetup)('leaves fleets and earlier releases to their pages in %s', (path) => {
    const lines = document(path)
      .prose.split('\n')
      .filter((line) => !line.startsWith('|'));
    const aboutFleets = lines.filter((line) => /fleet\b|\bfounde[rd]/i.test(line) && !markedForFleets.test(line));
    const aboutReleases = lines.filter((line) => /(?<![\d.])0\.\d+\.0(?!\.?\d)|\blevel \d/i.test(line));

    expect([...aboutFleets, ...aboutReleases]).toEqual([]);
  });

  it.each(Object.entries(cited))('keeps what released messages cite in %s.md', (name, headings) => {
    const present = [...document(`docs/${name}.md`).prose.matchAll(/^#+ (.+)$/gm)].map((match) => match[1]);

    expect(present).toEqual(expect.arrayContaining([...headings]));
  });
});
