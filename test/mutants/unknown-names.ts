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
  const changed = new Map<string, string>();
  let version = 0;
  const service = ts.createLanguageService({
    getScriptFileNames: () => [...new Set(mutants.map(fileOf))],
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
  return mutants.flatMap((mutant) => {
    const file = fileOf(mutant);
    version += 1;
    changed.clear();
    changed.set(file, planted(mutant, readFileSync(file, 'utf8')));
    return [
      ...service.getSyntacticDiagnostics(file),
      ...service.getSemanticDiagnostics(file).filter(({ code }) => codes.has(code)),
    ]
      .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, ' '))
      .filter((text) => !text.endsWith("on type 'never'."))
      .map((text) => `${mutant.id}: ${text}`);
  });
}
