import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { textAt } from '../../docs/markdown.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import type { Surface } from '../surface.ts';
import { type Described, describedIn, kinds } from './model.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** The exported names of each entry. `api-surface.long.test.ts` keeps them current, without TypeDoc. */
const { entries }: Surface = JSON.parse(textAt('test/api-surface/released.txt'));

const folder = temporaryDirectory({ removedBy: afterAll }).path;
let generation: ReturnType<typeof run>;
let all: readonly Described[] = [];

function run(program: string, ...args: readonly string[]): { status: number | null; output: string } {
  const path = join(root, 'node_modules', program);
  const { status, stdout, stderr } = spawnSync(process.execPath, [path, ...args], { cwd: root, encoding: 'utf8' });
  return { status, output: stdout + stderr };
}

beforeAll(() => {
  const [pages, model] = [join(folder, 'pages'), join(folder, 'model.json')];
  const options = fileURLToPath(new URL('typedoc.config.mjs', import.meta.url));
  generation = run('typedoc/bin/typedoc', '--options', options, '--out', pages, '--json', model);
  if (generation.status !== 0) throw new Error(generation.output);
  all = describedIn(JSON.parse(readFileSync(model, 'utf8')));
});

const filesIn = (path: string): Readonly<Record<string, string>> =>
  Object.fromEntries(readdirSync(path).map((name) => [name, readFileSync(join(path, name), 'utf8')]));

const namesOf = (found: readonly Described[]): readonly string[] => found.map(({ name }) => name);

describe('docs/api', () => {
  it('is generated without a warning, such as of a broken link', () => {
    expect(generation).toEqual({ status: 0, output: '' });
  });

  it('is what the declarations give', () => {
    expect(filesIn(join(root, 'docs/api')), 'run npm run api:docs').toEqual(filesIn(join(folder, 'pages')));
  });

  it.each(Object.entries(entries))('has a section for each export of %s', (entry, names) => {
    const lead = `Import these from \`holdfast${entry.slice(1)}\`.`;
    const pages = Object.values(filesIn(join(root, 'docs/api'))).filter((text) => text.includes(lead));

    expect(names.filter((name) => !pages.some((text) => new RegExp(`^## ${name}$`, 'm').test(text)))).toEqual([]);
  });

  it('describes each export, and each method of a class or provider', () => {
    // These only stand for loggers of other packages.
    const isLogMethod = ({ name }: Described): boolean => /Logger\.\w+$/.test(name);
    const own = all.filter((each) => each.reflection.kind !== kinds.reference && !isLogMethod(each));

    expect(namesOf(own.filter(({ summary }) => summary === ''))).toEqual([]);
  });
});

/** A call that begins its description with `Like` or `Short for` and a link has the example and errors of that one. */
const modelOf = ({ summary }: Described): string | undefined =>
  /^(?:Like|Short for) \{@link ([\w.]+)\}/.exec(summary)?.[1];

/** The exported functions, the methods that return a promise or an iterator, and those that create a lock. */
function isMainCall({ name, reflection: { kind, signatures = [], type, comment } }: Described): boolean {
  if (comment?.blockTags?.some(({ tag }) => tag === '@deprecated') === true) return false;
  if (kind === kinds.variable) return type?.declaration?.signatures !== undefined || name === 'holdfastPlugin';
  if (kind !== kinds.method || /\.(\[\w+\]|return)$/.test(name)) return kind === kinds.function;
  const results = /^(Promise|AsyncIterableIterator|ClusterEvents|Leaders|Distributed\w+|Election)$/;
  return signatures.some((signature) => results.test(signature.type?.name ?? ''));
}

describe('the comments that editors show', () => {
  const mainCalls = (): readonly Described[] => all.filter((each) => isMainCall(each) && modelOf(each) === undefined);

  it('have an example for each class and main call', () => {
    const wanted = [...all.filter(({ reflection }) => reflection.kind === kinds.class), ...mainCalls()];

    expect(namesOf(wanted)).toEqual(
      expect.arrayContaining(['LockHandle', 'Holdfast.open', 'resetDataDir', 'WithLock']),
    );
    expect(namesOf(wanted.filter(({ examples }) => examples.length === 0))).toEqual([]);
  });

  it('name the errors of each main call, or say that it has none', () => {
    const silent = mainCalls().filter(
      ({ errors, summary }) => errors.length === 0 && !/never (rejects|throws)/.test(summary),
    );

    expect(namesOf(silent)).toEqual([]);
  });

  it('say of each error whether it is thrown at once or is a rejection', () => {
    expect(all.flatMap(({ errors }) => errors).filter((text) => !/^(Synchronously|Rejects)\b/.test(text))).toEqual([]);
  });

  it('refer only to calls that lead to an example', () => {
    const hasExample = (call: Described | undefined): boolean =>
      call !== undefined && (call.examples.length > 0 || hasExample(all.find(({ name }) => name === modelOf(call))));

    expect(namesOf(all.filter((each) => modelOf(each) !== undefined && !hasExample(each)))).toEqual([]);
  });

  it('have examples that compile as strict TypeScript against the built package', () => {
    const project = join(folder, 'examples');
    const modules = join(project, 'node_modules');
    mkdirSync(modules, { recursive: true });
    symlinkSync(root, join(modules, 'holdfast'), 'dir');
    for (const name of packages) symlinkSync(join(root, 'node_modules', name), join(modules, name), 'dir');
    const examples = all.flatMap(({ page, name, examples }) =>
      examples.map((code, at) => [`${page}.${name}.${at}.ts`, withImports(code)] as const),
    );
    const others = { 'application.d.ts': application, 'package.json': '{ "type": "module" }' };
    const files = { ...Object.fromEntries(examples), ...others, 'tsconfig.json': JSON.stringify({ compilerOptions }) };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);

    expect(examples.length).toBeGreaterThan(100);
    expect(run('@typescript/native/bin/tsc', '-p', project)).toEqual({ status: 0, output: '' });
  });
});

/** Examples leave out their imports from the main entry. */
function withImports(code: string): string {
  const used = (entries['.'] ?? []).filter((name) => new RegExp(`\\b${name}\\b`).test(code));
  return `import { ${used.join(', ')} } from 'holdfast';${code}`;
}

const packages = ['@nestjs', '@opentelemetry', '@types', 'croner', 'fastify', 'node-cron', 'prom-client'];

/** What the examples leave to the reader's application. */
const application = `
  declare const holdfast: import('holdfast').HoldfastProvider;
  declare const node: import('holdfast').HoldfastNode;
  declare const handle: import('holdfast').LockHandle;
  declare const mutex: import('holdfast/mutex').Mutex;
  declare const locks: import('holdfast/web-locks').WebLocks;
  declare const fence: import('holdfast/fencing').Fence;
  declare const cluster: import('holdfast/testing').TestCluster;
  declare const request: import('node:http').IncomingMessage;
  declare const response: import('node:http').ServerResponse;
  declare const signal: AbortSignal;
  declare const error: unknown;
  declare const invoice: object;
  declare function work(signal?: AbortSignal): Promise<void>;
  declare function save(invoice: object, fencingToken: number): Promise<void>;
  declare function execute(sql: string, values: readonly unknown[]): Promise<number>;`;

const compilerOptions = {
  strict: true,
  noEmit: true,
  skipLibCheck: true,
  experimentalDecorators: true,
  module: 'nodenext',
  target: 'es2023',
  lib: ['esnext'],
  types: ['node'],
};
