import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Command } from 'commander';
import type { Member, TypeSurface } from './surface.ts';

interface Program {
  program(end: () => void): Command;
}

interface ExitCodes {
  readonly exitCodes: Readonly<Record<string, number>>;
  exitCodeFor(error: unknown): number;
}

/**
 * Commands with their flags and arguments, in the form of the types that callers pass; and the exit codes, by their
 * meaning and by the error that ends the program.
 */
export async function commandSurface(
  root: string,
  errorCodes: readonly string[],
): Promise<Readonly<Record<string, TypeSurface>>> {
  const { program }: Program = await import(built(root, 'program.js'));
  const { exitCodes, exitCodeFor }: ExitCodes = await import(built(root, 'output/exit-codes.js'));
  const found: Record<string, TypeSurface> = {};
  const add = (command: Command, parent: string): void => {
    const name = `${parent} ${command.name()}`;
    found[name] = { direction: 'taken', members: Object.fromEntries(accepted(command)) };
    for (const inner of command.commands) add(inner, name);
  };
  for (const command of program(() => undefined).commands) add(command, 'holdfast');
  const byMeaning = Object.entries(exitCodes).map(([meaning, code]): [string, Member] => [meaning, [String(code)]]);
  const byError = errorCodes.map((code): [string, Member] => [
    code,
    [String(exitCodeFor(Object.assign(new Error(), { code })))],
  ]);
  found['exit codes'] = { direction: 'given', members: Object.fromEntries([...byMeaning, ...byError]) };
  return found;
}

const built = (root: string, file: string): string =>
  pathToFileURL(join(root, 'dist', 'unbundled', 'src', 'cli', file)).href;

function* accepted(command: Command): Generator<[string, Member]> {
  for (const [place, { required, variadic }] of command.registeredArguments.entries()) {
    const values = [variadic ? 'texts' : 'text'];
    yield [`argument ${place + 1}`, required ? values : ['absent', ...values]];
  }
  for (const { long, short, required, optional, mandatory } of command.options) {
    const values = [...(required ? [] : ['switch']), ...(required || optional ? ['value'] : [])];
    for (const flag of [long, short]) {
      if (flag !== undefined && flag !== null) yield [flag, mandatory ? values : ['absent', ...values]];
    }
  }
}
