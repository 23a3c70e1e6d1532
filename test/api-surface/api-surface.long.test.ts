import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { commandSurface } from './command-line.ts';
import { declaredSurface } from './declarations.ts';
import { expectKept } from './released.ts';

// `test/golden` has the surface of the last release. `released.txt` is that, plus what was accepted since.
//
// The rule, in `breaks.ts`: a program that compiled and ran with the release does so with this version.
// - Nothing disappears: entries, exported names, members, options, commands, flags, error codes.
// - What callers pass (`taken`) may accept more, never less; nothing new must be passed.
// - What they are handed (`given`) may have more members, and further names or kinds in a union, which callers meet with
//   a default. It is never something else, null or absent where it was not.
// - An exit code keeps its number.
// Only the package makes instances of its classes and of the interfaces that they implement, so these may grow.
//
// To take back what no release has yet, edit `released.txt` by hand, so that it shows in review. To take back what the last
// release has, name it in `announced.ts`. The surface in `test/golden` never changes.
const root = fileURLToPath(new URL('../..', import.meta.url));

it('keeps the exports, parameter types and return types of the last release', async () => {
  const { entries, types } = declaredSurface(root);
  const errorCodes = (types['LockErrorCode']?.values ?? []).map((code): string => JSON.parse(code));
  expect(errorCodes).toContain('TIMEOUT');

  const commands = await commandSurface(root, errorCodes);

  await expectKept({ entries, types: { ...types, ...commands } }, 'api');
});
