import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { allOf, treeOf } from '../../src/cli/completion/command-tree.ts';
import { program } from '../../src/cli/program.ts';
import { blocksOf, type Document, document, documents, spansOf, textAt } from './markdown.ts';

/** What documents tell people to type: lines of shell blocks, and inline code. */
const typedIn = (from: Document): readonly string[] => [
  ...blocksOf(from)
    .filter(({ language }) => language === 'sh')
    .flatMap(({ code }) => code.replaceAll('\\\n', ' ').split('\n'))
    .flatMap((line) => line.replace(/\s+#.*$/, '').split('&&')),
  ...spansOf(from),
];

const typed = documents.flatMap((from) => typedIn(from).map((line) => ({ path: from.path, line: line.trim() })));

/** `npm test` and `npm run x`; what npm does by itself is not ours. */
const scriptIn = (line: string): string | undefined =>
  /^npm (?:run )?(?!ci\b|init\b|pack\b|install\b|run\b)([\w:-]+)/.exec(line)?.[1];

const commandIn = (line: string): string | undefined =>
  /^(?:(?:node_modules\/\.bin\/)?holdfast|docker compose run --rm client) ([a-z]+)/.exec(line)?.[1];

const flagsIn = (line: string): readonly string[] =>
  [...(line.split(' -- ')[0] ?? '').matchAll(/ (--[a-z-]+)/g)]
    .map((match) => match[1] ?? '')
    .filter((flag) => flag !== '--rm');

/** The flags of each command, with those of its subcommands. */
const commands: ReadonlyMap<string, ReadonlySet<string>> = new Map(
  treeOf(program(() => undefined)).subcommands.map((command) => [
    command.path.replace('holdfast ', ''),
    new Set(allOf(command).flatMap(({ flags }) => flags.map(({ name }) => name))),
  ]),
);

const deletion = /\b(?:rm -|holdfast wipe|kubectl delete pvc|down --volumes)/;

/**
 * Whether a block deletes data although an earlier command has failed. Settings and background jobs report no failure, and
 * a trap is meant to clean up after one.
 */
function deletesAfterFailure(code: string): boolean {
  const steps = code
    .replace(/(?:&&|\\)\n/g, ' ')
    .split(/[\n;]/)
    .filter((command) => !/^\s*(?:$|#|export |trap )|&$/.test(command));
  return steps.slice(1).some((command) => deletion.test(command));
}

it('no block of the manual deletes data after one of its commands has failed', () => {
  const manual = documents.filter(({ path }) => path.startsWith('docs/'));
  const careless = manual.flatMap((from) =>
    blocksOf(from)
      .filter(({ language, code }) => language === 'sh' && deletesAfterFailure(code))
      .map(({ line }) => `${from.path}:${line}`),
  );

  expect(careless).toEqual([]);
  expect(deletesAfterFailure('holdfast backup a.jsonl\nholdfast wipe a --yes\n')).toBe(true);
  expect(deletesAfterFailure('crash c; rm -r data/c\n')).toBe(true);
});

it('no command of the manual, the examples or the deployments can fetch a package named holdfast from the registry', () => {
  const fetching =
    /\b(?:npx|bunx|pnpx|dlx|(?:npm|pnpm|yarn|bun) (?:exec|x|i|install|add))(?: +-[\w=-]*)* +holdfast(?![\w./-])|npm:holdfast/;
  const shipped = ['deploy', 'examples', 'docs', 'src', 'README.md', 'Dockerfile', 'docker-compose.yml'];
  const cwd = new URL('../..', import.meta.url);
  const paths = execFileSync('git', ['grep', '-lIE', 'npx|bunx|npm|yarn|bun ', ...shipped], { cwd, encoding: 'utf8' });

  expect(paths.split('\n').filter((path) => path !== '' && fetching.test(textAt(path)))).toEqual([]);
  for (const line of ['npx holdfast status', 'npx --no holdfast', 'npm install -g holdfast@1', 'pnpm dlx holdfast']) {
    expect(line).toMatch(fetching);
  }
});

it('a restore has the same steps on machines and in Kubernetes', () => {
  const stepsFor = (name: string) =>
    document(`docs/recovery/${name}.md`)
      .prose.split('\n## The majority is lost\n')[1]
      ?.match(/^### .+/gm);

  expect(stepsFor('kubernetes')).toContain('### 6. Restore');
  expect(stepsFor('kubernetes')).toEqual(stepsFor('machines'));
});

describe('the documents mention', () => {
  it('only scripts that package.json has', () => {
    const { scripts }: { readonly scripts: Readonly<Record<string, string>> } = JSON.parse(textAt('package.json'));
    const documented = typed.flatMap(({ path, line }) => {
      const script = scriptIn(line);
      return script === undefined ? [] : [{ path, script }];
    });

    expect(documented.length).toBeGreaterThan(5);
    expect(documented.filter(({ script }) => scripts[script] === undefined)).toEqual([]);
  });

  it('only commands and flags that holdfast has', () => {
    const documented = typed.flatMap(({ path, line }) => {
      const command = commandIn(line);
      return command === undefined ? [] : [{ path, line, command }];
    });
    const unknown = documented.filter(({ command, line }) => {
      const flags = commands.get(command);
      return flags === undefined || flagsIn(line).some((flag) => !flags.has(flag));
    });

    expect(documented.length).toBeGreaterThan(8);
    expect(unknown).toEqual([]);
  });

  it('every command and flag that holdfast has', () => {
    const pages = [
      'docs/cli.md',
      'docs/configuration.md',
      'docs/administration.md',
      'docs/backup.md',
      'docs/recovery/machines.md',
    ]
      .map((path) => document(path).text)
      .join('\n');
    const undocumented = [...commands].flatMap(([command, flags]) =>
      [command, ...flags].filter((word) => !new RegExp(`(?<![\\w-])${word}(?![\\w-])`).test(pages)),
    );

    expect(commands.size).toBeGreaterThan(10);
    expect(undocumented).toEqual([]);
  });

  it('commands, flags and scripts in a form that the check can parse', () => {
    expect(commandIn('holdfast seize x --now')).toBe('seize');
    expect(commands.has('seize')).toBe(false);
    expect(flagsIn('holdfast lock x --timeout 5s -- rm --force')).toEqual(['--timeout']);
    expect(scriptIn('npm run lint')).toBe('lint');
    expect(scriptIn('npm ci')).toBeUndefined();
  });
});
