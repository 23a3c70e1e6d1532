import { someOf } from '../options.ts';
import type { Run } from '../suite.ts';
import type { Feature } from './feature.ts';
import { holdfast } from './holdfast.ts';
import { peersOf } from './peers.ts';
import type { Subject } from './subject.ts';

/** The options `--peers` and `--subjects`. */
export interface SubjectChoice {
  readonly peers: boolean;
  readonly subjects: string | undefined;
}

/** The chosen subjects. Missing services are reported and left out. Every cluster of Holdfast has `features`. */
export function installedSubjects(
  run: Run,
  { peers, subjects }: SubjectChoice,
  features: readonly Feature[],
): readonly Subject[] {
  const { root, otherRoot } = run;
  const all = [
    holdfast('holdfast', root, features),
    ...(otherRoot === undefined ? [] : [holdfast('other', otherRoot, features)]),
    ...(peers ? peersOf(root) : []),
  ];
  const known = all.map(({ name }) => name);
  const names = subjects === undefined ? known : someOf(known, 'subjects').read(subjects, '--subjects');
  return names.flatMap((name) => all.filter((subject) => subject.name === name && isInstalled(run, subject)));
}

/** Reports a subject that is not. */
export function isInstalled({ journal, say }: Run, subject: Subject): boolean {
  const reason = subject.missing?.();
  if (reason === undefined) return true;
  journal.write({ line: 'skipped', subject: subject.name, reason });
  say(`${subject.name} skipped: ${reason}`);
  return false;
}
