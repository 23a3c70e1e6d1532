import { userProject } from './user-project.ts';

const runtimes = userProject('runtimes', new URL('project', import.meta.url));

/** The installed copy of `project/`. */
export const project: string = runtimes.path;

/** Vitest calls this once before the tests. */
export function setup(): void {
  runtimes.install();
}
