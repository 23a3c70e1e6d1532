import { relative } from 'node:path';

/** The exit code of Vitest, and the files in its report. */
export interface Report {
  readonly status: number | null;
  readonly files: readonly FileResult[];
}

interface FileResult {
  readonly name: string;
  readonly status: string;
  readonly message: string;
  readonly assertionResults: readonly {
    readonly fullName: string;
    readonly status: string;
    readonly failureMessages: readonly string[];
  }[];
}

/** Lists the failures of a run in `folder`. A run that has failed in any way, or has tested nothing, shows no equality. */
export function comparisonOf(
  { status, files }: Report,
  folder: string,
): { readonly lines: readonly string[]; readonly isSame: boolean } {
  const differences = files.flatMap((file) =>
    failuresIn(file).map((text) => `- ${relative(folder, file.name)}: ${text}`),
  );
  const tests = files.flatMap(({ assertionResults }) => assertionResults);
  const count = (wanted: string): number => tests.filter((test) => test.status === wanted).length;
  const passed = count('passed');
  const isSame = status === 0 && passed > 0 && differences.length === 0;
  if (!isSame && differences.length === 0)
    differences.push('- no test ran, or the run failed outside of its tests: see above');
  const total = `${passed} passed, ${differences.length} different, ${tests.length - passed - count('failed')} skipped`;
  return { lines: [...differences, total], isSame };
}

function failuresIn({ status, message, assertionResults }: FileResult): readonly string[] {
  const failures = assertionResults
    .filter((test) => test.status === 'failed')
    .map(({ fullName, failureMessages: [first = ''] }) => `${fullName}\n    ${first.split('\n')[0]}`);
  if (status !== 'failed' || failures.length > 0) return failures;
  return [`an import or a hook failed\n    ${message.split('\n')[0]}`];
}
