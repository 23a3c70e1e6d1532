import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { describe, expect, it, onTestFinished } from 'vitest';
import { program } from '../../src/cli/program.ts';
import { type ServeFlags, serveSettings } from '../../src/cli/serve/settings.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { needsPosix } from '../systems.ts';

const everyCommand = (command: Command): readonly Command[] => [command, ...command.commands.flatMap(everyCommand)];

const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;

function helpOf(command: Command): string {
  let text = '';
  command.configureOutput({
    writeOut: (more) => {
      text += more;
    },
  });
  command.outputHelp();
  return text;
}

/** The words of each example, as a shell passes them to the program. */
function examplesIn(help: string): readonly (readonly string[])[] {
  const [, section = ''] = help.split(/^Examples?:\n/m);
  return section
    .replaceAll('\\\n', ' ')
    .split('\n')
    .filter((line) => /^ +[^# ]/.test(line))
    .map((line) => line.replace(/ (?:[>|]|&&) .*/, ''))
    .map((line) => [...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word));
}

/** Parses the words as the program does, and returns the command that it would run. Throws if they are wrong. */
function parsed(words: readonly string[]): Command | undefined {
  const root = program(() => undefined);
  let chosen: Command | undefined;
  for (const command of everyCommand(root)) {
    command.action(() => {
      chosen = command;
    });
  }
  root.parse(words.slice(1), { from: 'user' });
  return chosen;
}

const helps = new Map(everyCommand(program(() => undefined)).map((command) => [pathOf(command), helpOf(command)]));

describe.each([...helps])('the help of %s', (path, help) => {
  it('ends with examples of this command that the program accepts', () => {
    const commands = examplesIn(help).map(parsed);

    expect(commands).not.toEqual([]);
    for (const command of commands) expect(command && `${pathOf(command)} `).toContain(`${path} `);
  });

  it('fits into 100 columns', () => {
    expect(help.split('\n').filter((line) => line.length > 100)).toEqual([]);
  });
});

it('the examples of serve are valid settings', () => {
  for (const words of examplesIn(helps.get('holdfast serve') ?? '')) {
    expect(() => serveSettings(parsed(words)?.opts<ServeFlags>() ?? {}, {})).not.toThrow();
  }
});

it('serve lists its flags in groups of at most ten', () => {
  const groups = (helps.get('holdfast serve') ?? '').split('\n\n');
  const counts = groups.map((group) => group.match(/^ {2}--/gm)?.length ?? 0);

  expect(Math.max(...counts)).toBeGreaterThan(0);
  expect(Math.max(...counts)).toBeLessThanOrEqual(10);
});

it('no example of backup overwrites an earlier backup when the command fails', () => {
  needsPosix('sh');
  const [, examples = ''] = (helps.get('holdfast backup') ?? '').split(/^Examples:\n/m);
  const cwd = temporaryDirectory({ removedBy: onTestFinished }).path;
  const files = [...new Set(examples.match(/\w+\.jsonl\S*/g))].map((name) => join(cwd, name));
  for (const file of files) writeFileSync(file, 'good');

  spawnSync('sh', ['-c', `holdfast() { return 69; }\n${examples}`], { cwd });

  expect(new Set(files.map((file) => readFileSync(file, 'utf8')))).toEqual(new Set(['good']));
});
