import { type Release, releases } from './golden.ts';

/** The only release that this version works with in one cluster, and whose messages and interface it keeps. */
export const lastRelease: Release = releases.reduce((_earlier, later) => later);
