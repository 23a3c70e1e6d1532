import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { lastRelease } from '../formats/last-release.ts';
import { announced } from './announced.ts';
import { breaks } from './breaks.ts';
import { type Surface, surfaceText } from './surface.ts';

/** The accepted surface, which `--update` rewrites, and the name of its frozen copy in the folder of a release. */
const files = {
  api: { accepted: 'released.txt', frozen: 'api.txt' },
  output: { accepted: 'released-output.txt', frozen: 'api-output.txt' },
} as const;

const surfaceIn = (file: URL): Surface => JSON.parse(readFileSync(file, 'utf8'));

/**
 * Expects that the surface of the last release and the accepted one are still kept, but for what was announced, and then that
 * the accepted one names all there is. `--update` writes what was added, and nothing at all while something else is broken.
 */
export async function expectKept(present: Surface, what: keyof typeof files): Promise<void> {
  const frozen = surfaceIn(new URL(`../golden/${lastRelease}/${files[what].frozen}`, import.meta.url));
  expect(breaks(frozen, present).toSorted(), `programs written for release ${lastRelease} would break`).toEqual(
    announced[what].toSorted(),
  );
  const file = new URL(files[what].accepted, import.meta.url);
  const unannounced = breaks(surfaceIn(file), present).filter((text) => !announced[what].includes(text));
  expect(unannounced, 'programs written for the accepted surface would break').toEqual([]);
  await expect(surfaceText(present), 'additions: npm run api:accept').toMatchFileSnapshot(fileURLToPath(file));
}
