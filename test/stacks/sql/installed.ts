import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { blocksOf, document } from '../../docs/markdown.ts';
import { userProject } from '../../runtimes/user-project.ts';
import { runToEnd } from '../../support/subprocess.ts';

export const project = userProject('stacks-sql', new URL('project', import.meta.url));

/** Loads a package of the project into this process. */
export const load = createRequire(join(project.path, 'package.json'));

const blocks = ['docs/fencing.md', 'docs/databases.md', 'docs/fence-table.md'].flatMap((path) =>
  blocksOf(document(path)),
);

/** The code of the manual that follows the comment `<!-- name -->`. */
export function blockNamed(name: string): string {
  const block = blocks.find(({ lead }) => lead === `<!-- ${name} -->`);
  if (block === undefined) throw new Error(`the manual has no block "${name}"`);
  return block.code;
}

export const recipeNames: readonly string[] = blocks.flatMap(
  ({ lead }) => /^<!-- recipe (.+) -->$/.exec(lead)?.[1] ?? [],
);

/** Has `deposit.js` and `pay.js`. */
export const folderOf = (recipe: string): string => join(project.path, 'built', recipe);

/** Installs the project, and compiles all recipes as they are written. Rejects with the compiler's messages. */
export async function buildRecipes(): Promise<void> {
  project.install();
  rmSync(join(project.path, 'built'), { recursive: true, force: true });
  for (const name of recipeNames) {
    mkdirSync(folderOf(name), { recursive: true });
    writeFileSync(join(folderOf(name), 'deposit.ts'), blockNamed(`recipe ${name}`));
    writeFileSync(join(folderOf(name), 'pay.ts'), blockNamed('caller of recipes'));
  }
  await generatePrismaClient(folderOf('Prisma'), 'postgresql');
  await generatePrismaClient(folderOf('Prisma-mysql'), 'mysql');
  await run([fileURLToPath(new URL('../../../node_modules/@typescript/native/bin/tsc', import.meta.url)), '-p', '.']);
}

/** Runs a program in the project, and returns what it prints. */
export async function run(args: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<string> {
  const env = { ...process.env, ...variables };
  const { code, stdout, stderr } = await runToEnd(args, { cwd: project.path, env });
  if (code !== 0) throw new Error(`${args[0]} ended with ${code}: ${stdout}${stderr}`);
  return stdout;
}

async function generatePrismaClient(folder: string, provider: string): Promise<void> {
  const schema = join(folder, 'schema.prisma');
  const parts = [
    'generator client {\nprovider = "prisma-client"\noutput = "generated"\nimportFileExtension = "js"\n}',
    `datasource db {\nprovider = "${provider}"\n}`,
    'model account {\nid Int @id\ncents Int\n}',
    blockNamed('model of fences'),
  ];
  mkdirSync(folder, { recursive: true });
  writeFileSync(schema, parts.join('\n'));
  // Without these variables, Prisma reports its use, and downloads a program that only migrations need.
  const offline = { CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false' };
  await run(['node_modules/prisma/build/index.js', 'generate', '--schema', schema], offline);
}
