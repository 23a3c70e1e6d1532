import { builtinModules } from 'node:module';
import { posix } from 'node:path';
import ts from 'typescript';
import { type Folder, folderOf, folders } from './folders.ts';
import { type Import, lineOf, type Parsed, parse, type Source, type Violation } from './source.ts';

/** Not a target: a file of this length probably has a second job. */
const fileLinesMax = 600;
const folderFilesMax = 35;

/** Every rule of the repository that neither compiler nor linter sees, over `sources`. Returns the violations. */
export function violationsIn(sources: readonly Source[]): readonly Violation[] {
  const files = sources.map(parse);
  return [...files.flatMap(violationsOf), ...deadFiles(files), ...folderCycles(files), ...largeFolders(files)];
}

const violationsOf = (file: Parsed): readonly Violation[] => [
  ...imports(file),
  ...purity(file),
  ...foreignClasses(file),
  ...longFile(file),
  ...spreadLiterals(file),
  ...unfinishedWords(file),
];

function imports(file: Parsed): readonly Violation[] {
  const folder = folderOf(file.path);
  if (folder === undefined) return [];
  return file.imports.flatMap((one) => {
    const problem = one.target === undefined ? outsideImport(folder, one) : insideImport(folder, one.target, one);
    return problem === undefined ? [] : [`${file.path}:${one.line}: ${problem}`];
  });
}

function outsideImport({ name, isPure, packages }: Folder, { specifier }: Import): string | undefined {
  if (specifier.startsWith('node:')) return isPure ? `${name} imports ${specifier}` : undefined;
  if (builtinModules.includes(specifier)) return `write node:${specifier} for ${specifier}`;
  const parts = specifier.split('/').slice(0, specifier.startsWith('@') ? 2 : 1);
  return packages.includes(parts.join('/')) ? undefined : `${name} imports the package ${parts.join('/')}`;
}

function insideImport(folder: Folder, target: string, { specifier, typesOnly }: Import): string | undefined {
  if (!target.endsWith('.ts')) return `relative imports end in .ts: ${specifier}`;
  const other = folderOf(target);
  if (other === undefined) return `${folder.name} imports ${target}, which belongs to no folder`;
  if (other === folder) return undefined;
  const use = folder.imports[other.name];
  if (use === undefined) return `${folder.name} imports ${other.name}`;
  if (!other.entries.includes(target))
    return `${other.name} is imported through ${other.entries.join(' or ')}, not ${target}`;
  return use === 'types' && !typesOnly ? `${folder.name} imports values of ${other.name}, may import types` : undefined;
}

/** Globals that let time, chance, waiting or the reader's language into a pure folder. */
const impureGlobals = new Set([
  'Date',
  'performance',
  'process',
  'crypto',
  'Intl',
  'WeakRef',
  'FinalizationRegistry',
  'Promise',
  'console',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'globalThis',
]);

const impureProperty = /^(random|localeCompare|toLocale\w*)$/;

function purity(file: Parsed): readonly Violation[] {
  if (folderOf(file.path)?.isPure !== true) return [];
  const violations: Violation[] = [];
  file.nodes.forEach((node) => {
    const name = impurity(node);
    if (name !== undefined) violations.push(`${file.path}:${lineOf(file.tree, node)}: a pure folder uses ${name}`);
  });
  return violations;
}

function impurity(node: ts.Node): string | undefined {
  if (node.kind === ts.SyntaxKind.AwaitExpression || node.kind === ts.SyntaxKind.AsyncKeyword) return 'async or await';
  if (!ts.isIdentifier(node)) return undefined;
  const isProperty = ts.isPropertyAccessExpression(node.parent) && node.parent.name === node;
  if (!isProperty) return impureGlobals.has(node.text) && isReference(node) ? node.text : undefined;
  const owner = node.parent.expression;
  // Only Math's `random`: a field of our own may have that name.
  if (node.text === 'random' && !(ts.isIdentifier(owner) && owner.text === 'Math')) return undefined;
  return impureProperty.test(node.text) ? node.text : undefined;
}

const classesOfEveryContext = new Set([
  'Error',
  'TypeError',
  'Uint8Array',
  'Map',
  'Set',
  'Date',
  'Promise',
  'AbortSignal',
]);

/**
 * `instanceof` of a built-in class is false for a value of another VM context, such as what Node itself throws under Jest.
 * Programs of the command line always have the main context. The errors of a route must be told apart exactly as Fastify does it.
 */
function foreignClasses(file: Parsed): readonly Violation[] {
  if (!/^(raft|storage|src(?!\/cli|\/adapters\/fastify\/errors))\//.test(file.path)) return [];
  const violations: Violation[] = [];
  file.nodes.forEach((node) => {
    if (!ts.isBinaryExpression(node) || node.operatorToken.kind !== ts.SyntaxKind.InstanceOfKeyword) return;
    const name = node.right.getText(file.tree);
    if (!classesOfEveryContext.has(name)) return;
    violations.push(`${file.path}:${lineOf(file.tree, node)}: instanceof ${name} fails across VM contexts`);
  });
  return violations;
}

/** Not the name of a field, a member or a key. */
const isReference = ({ parent, text }: ts.Identifier): boolean =>
  !(
    (ts.isPropertySignature(parent) || ts.isPropertyAssignment(parent) || ts.isMethodDeclaration(parent)) &&
    ts.isIdentifier(parent.name) &&
    parent.name.text === text
  );

function longFile({ path, text }: Parsed): readonly Violation[] {
  const lines = text.trimEnd().split('\n').length;
  return lines > fileLinesMax ? [`${path}: ${lines} lines, at most ${fileLinesMax}; split it by its jobs`] : [];
}

/** `{ ...{ a, b } }` means `{ a, b }`, and only keeps the formatter from giving each field its own line. */
const spreadLiterals = (file: Parsed): readonly Violation[] =>
  file.nodes
    .filter(
      (node) =>
        (ts.isSpreadAssignment(node) && ts.isObjectLiteralExpression(node.expression)) ||
        (ts.isSpreadElement(node) && ts.isArrayLiteralExpression(node.expression)),
    )
    .map((node) => `${file.path}:${lineOf(file.tree, node)}: a spread of a literal; write out its content`);

// Put together so that this file does not violate its own rule.
const unfinished = new RegExp(`\\b(${['TO', 'FIX', 'XX', 'HA'].join('|')})(DO|ME|X|CK)\\b`);

const unfinishedWords = (file: Parsed): readonly Violation[] =>
  file.text.split('\n').flatMap((line, at) => {
    const word = unfinished.exec(line)?.[0];
    return word === undefined ? [] : [`${file.path}:${at + 1}: ${word}; finish it, or write a decision record`];
  });

/** Files that are started or found in a folder, not imported, or imported by users, and those that describe a folder. */
const isEntry = (path: string): boolean =>
  folders.some(({ entries }) => entries.includes(path)) ||
  ['src/adapters/index.ts', 'src/facades/index.ts'].includes(path) ||
  ['test/leftover-processes.ts', 'test/tidy-runner.ts'].includes(path) ||
  /^test\/mutants\/.*-mutants\.ts$/.test(path) ||
  /\.(test|spec)\.ts$|\.test-d\.ts$|(^|\/)[\w-]+\.config\.ts$|(^|\/)main\.ts$|^(bench|examples)\//.test(path);

function deadFiles(files: readonly Parsed[]): readonly Violation[] {
  const imported = new Set(files.flatMap((file) => importsFor(file)));
  return files
    .filter((file) => !isEntry(file.path) && !imported.has(file.path))
    .map((file) => `${file.path}: nobody imports it, and it is no entry`);
}

/** An import from a test does not count as a use: only imports from shipped code do. */
const importsFor = (file: Parsed): readonly string[] =>
  file.imports.flatMap(({ target }) => {
    if (target === undefined) return [];
    return folderOf(target) !== undefined && folderOf(file.path) === undefined ? [] : [target];
  });

function largeFolders(files: readonly Parsed[]): readonly Violation[] {
  const counts = new Map<string, number>();
  for (const { path } of files.filter((file) => folderOf(file.path) !== undefined)) {
    counts.set(posix.dirname(path), (counts.get(posix.dirname(path)) ?? 0) + 1);
  }
  return [...counts]
    .filter(([, count]) => count > folderFilesMax)
    .map(([folder, count]) => `${folder}: ${count} files, at most ${folderFilesMax}; divide it by responsibility`);
}

/**
 * Folders that import each other, also by types alone: none of them can be read or moved without the others. Each
 * subfolder counts as one unit among the files and subfolders beside it. Biome checks single files only.
 */
function folderCycles(files: readonly Parsed[]): readonly Violation[] {
  const importsOf = new Map<string, Set<string>>();
  for (const { path, imports } of files.filter((file) => folderOf(file.path) !== undefined)) {
    for (const target of imports.flatMap((one) => one.target ?? [])) {
      const from = branchOf(path, target);
      importsOf.set(from, (importsOf.get(from) ?? new Set<string>()).add(branchOf(target, path)));
    }
  }
  const isDone = new Set<string>();
  const found: string[] = [];
  const follow = (unit: string, way: readonly string[]): void => {
    const at = way.indexOf(unit);
    if (at >= 0) found.push(`${[...way.slice(at), unit].join(' > ')}: an import cycle`);
    if (at >= 0 || isDone.has(unit)) return;
    for (const target of importsOf.get(unit) ?? []) follow(target, [...way, unit]);
    isDone.add(unit);
  };
  for (const unit of importsOf.keys()) follow(unit, []);
  return found;
}

/** `path` up to the first part in which it differs from `other`: `src/a` for `src/a/x.ts` and `src/b/y.ts`. */
function branchOf(path: string, other: string): string {
  const [parts, otherParts] = [path.split('/'), other.split('/')];
  return parts.slice(0, parts.findIndex((part, at) => part !== otherParts[at]) + 1).join('/');
}
