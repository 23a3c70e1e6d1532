import { expect, it } from 'vitest';
import { blocksOf, document } from './markdown.ts';

const guide = ['getting-started', 'concepts', 'locks', 'fencing', 'sharing-work', 'stopping', 'testing'];

const features = [
  'adapters',
  'events',
  'guards',
  'handlers',
  'leader-election',
  'leases',
  'limits',
  'partitions',
  'scheduled-jobs',
  'sessions',
  'single-flight',
  'stopping',
  'threads',
  'time-limits',
  'web-locks',
];

const pathsOf = (names: readonly string[]): readonly string[] => [...new Set(names)].map((name) => `docs/${name}.md`);

it.each(['README.md', ...pathsOf([...features, 'fleets'])])(
  '%s has an example that runs before its first section',
  (path) => {
    const page = document(path);
    const [opening = ''] = page.text.split('\n## ');

    expect(blocksOf({ ...page, text: opening })[0]?.lead).toMatch(/^<!-- runs/);
  },
);

// A block that is marked as a file runs in a recorded terminal session.
it.each(['README.md', ...pathsOf([...guide, ...features, 'hot-reloading', 'locks-in-detail'])])(
  'all JavaScript in %s is marked to run',
  (path) => {
    const unmarked = blocksOf(document(path)).filter(
      ({ language, lead }) => language === 'js' && !/^<!-- (?:runs|file) /.test(lead),
    );

    expect(unmarked.map(({ line }) => line)).toEqual([]);
  },
);
