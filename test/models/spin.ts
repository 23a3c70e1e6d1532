import { execFile, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryDirectory } from '../support/directory.ts';

const folder = fileURLToPath(new URL('.', import.meta.url));

/** The longest path that a search follows, in steps. */
const depthMax = 1_000_000;

/** A Promela file, and the checks that its head declares. Each check is the flags of one line. */
export interface Model {
  readonly file: string;
  /** With these flags, no assertion may fail. */
  readonly holds: readonly string[];
  /** With these flags, an assertion must fail. The last flag removes a rule. */
  readonly fails: readonly string[];
  /** All macros that remove a rule. */
  readonly rules: readonly string[];
}

/** The result of a search. `incomplete` covers all else: a limit was reached, or the model has a mistake of its own. */
export interface Search {
  readonly verdict: 'holds' | 'fails' | 'incomplete';
  readonly output: string;
}

export function readModels(): readonly Model[] {
  const files = readdirSync(folder).filter((file) => file.endsWith('.pml'));
  return files.map((file) => {
    const text = readFileSync(join(folder, file), 'utf8');
    const flagsOf = (label: string): readonly string[] =>
      [...text.matchAll(new RegExp(`^[ *]*${label}:(.*)$`, 'gm'))].map(([, flags = '']) => flags.trim());
    const rules = [...new Set(text.match(/(?<=\b|-D)WITHOUT_\w+/g))];
    return { file, holds: flagsOf('holds'), fails: flagsOf('fails'), rules };
  });
}

/** The programs that a search needs and this machine lacks. */
export const missingPrograms = (): readonly string[] =>
  [
    { program: 'spin', flag: '-V' },
    { program: 'gcc', flag: '--version' },
  ]
    .filter(({ program, flag }) => spawnSync(program, [flag]).status !== 0)
    .map(({ program }) => program);

/** Searches all states of a model. Optimizing the verifier pays only if the search is expected to visit them all. */
export async function search(file: string, flags: string, optimization: '-O0' | '-O1'): Promise<Search> {
  const { path: cwd, remove } = temporaryDirectory();
  const run = (program: string, args: readonly string[]): Promise<string> =>
    new Promise((resolve, reject) => {
      // Spin prints its errors to the standard output.
      execFile(program, args, { cwd }, (error, output) =>
        error === null ? resolve(output) : reject(new Error(error.message + output)),
      );
    });
  try {
    await copyFile(join(folder, file), join(cwd, file));
    await run('spin', [...flags.split(' ').filter((flag) => flag !== ''), '-a', file]);
    await run('gcc', [optimization, '-w', '-DSAFETY', '-DNOREDUCE', '-DMEMLIM=2048', '-o', 'pan', 'pan.c']);
    // With -E a state without a successor is no error, and -n omits the list of unreached code.
    const output = await run(join(cwd, 'pan'), [`-m${depthMax}`, '-E', '-n']);
    return { verdict: verdictOf(output), output };
  } finally {
    remove();
  }
}

function verdictOf(output: string): Search['verdict'] {
  if (/assertion violated/.test(output)) return /invalid array index/.test(output) ? 'incomplete' : 'fails';
  const isCutShort = /depth too small|Search not completed|out of memory/.test(output);
  return /errors: 0$/m.test(output) && !isCutShort ? 'holds' : 'incomplete';
}
