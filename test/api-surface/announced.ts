/**
 * What programs of the last release can no longer use, in the words of the failing test. Each needs a gain for users, and an
 * upgrade step in the changelog. The list starts empty after each release.
 */
export const announced: Readonly<Record<'api' | 'output', readonly string[]>> = {
  api: ['Mutex.release is gone'],
  output: [],
};
