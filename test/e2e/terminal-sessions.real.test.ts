import { expect, it } from 'vitest';
import { comparable, play } from './sessions.ts';

/** `npm run docs:terminals` sets it. */
const isRecording = process.env['HOLDFAST_RECORD_SESSIONS'] === '1';

it.each(['docs/getting-started.md', 'docs/cli.md'])('%s shows what its commands print on a terminal', async (path) => {
  const results = await play(path, isRecording);

  expect(results.length).toBeGreaterThan(1);
  for (const { line, documented, shown } of results) {
    if (!isRecording)
      expect(comparable(shown), `${path}:${line}; "npm run docs:terminals" records it`).toBe(comparable(documented));
  }
});
