import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import type { Mutant } from './mutant.ts';
import { mutantFiles, planted } from './plant.ts';

/** "Cannot find name", and "Property does not exist", each with and without a suggestion. */
const codes: ReadonlySet<number> = new Set([2304, 2339, 2551, 2552]);

/**
 * Mutants whose code has a syntax error or uses a name that does not exist, each with the message of the compiler. They
 * fail every test, which proves nothing. Other type errors are what a bug may well cause.
 */
export function unknownNames(root: string, mutants: readonly Mutant[]): readonly string[] {
  const fileOf = mutantFiles(root);
  const config = ts.readConfigFile(join(root, 'test/tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config.config, ts.sys, join(root, 'test'));
  const files = [...new Set(mutants.map(fileOf))];
  const changed = new Map<string, string>();
  let version = 0;
  const service = ts.createLanguageService({
    getProjectVersion: () => `${version}`,
    getScriptFileNames: () => files,
    getScriptVersion: (file) => (changed.has(file) ? `changed ${version}` : 'original'),
    getScriptSnapshot: (file) => {
      const text = changed.get(file) ?? ts.sys.readFile(file);
      return text === undefined ? undefined : ts.ScriptSnapshot.fromString(text);
    },
    getCompilationSettings: () => options,
    getCurrentDirectory: () => root,
    getDefaultLibFileName: ts.getDefaultLibFilePath,
    fileExists: ts.sys.fileExists,
    readFile: ts.sys.readFile,
  });
  return roundsOf(mutants, fileOf).flatMap((round) => {
    version += 1;
    changed.clear();
    for (const [file, mutant] of round) changed.set(file, planted(mutant, readFileSync(file, 'utf8')));
    return [...round].flatMap(([file, { id }]) => faultsIn(service, file).map((text) => `${id}: ${text}`));
  });
}

/** Groups with at most one mutant in each file. The compiler starts anew after any change, so it checks a group at once. */
function roundsOf(mutants: readonly Mutant[], fileOf: (mutant: Mutant) => string): readonly Map<string, Mutant>[] {
  const rounds: Map<string, Mutant>[] = [];
  for (const mutant of mutants) {
    const file = fileOf(mutant);
    const round = rounds.find((each) => !each.has(file));
    if (round === undefined) rounds.push(new Map([[file, mutant]]));
    else round.set(file, mutant);
  }
  return rounds;
}

const faultsIn = (service: ts.LanguageService, file: string): readonly string[] =>
  [
    ...service.getSyntacticDiagnostics(file),
    ...service.getSemanticDiagnostics(file).filter(({ code }) => codes.has(code)),
  ]
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, ' '))
    .filter((text) => !text.endsWith("on type 'never'."));
