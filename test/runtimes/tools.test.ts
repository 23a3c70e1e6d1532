import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { Subprocess } from '../support/subprocess.ts';
import { until } from '../support/waiting.ts';
import { project } from './install.ts';
import { userProject } from './user-project.ts';

const template = fileURLToPath(new URL('tools', import.meta.url));
/** Two versions of Jest cannot share a project. */
const { path: tools, installPackages } = userProject('tools', new URL('tools', import.meta.url));
const env = { ...process.env, NODE_OPTIONS: '' };

beforeAll(installPackages);

/** A folder that is removed after the test. Within `project`, programs find the packed package. */
function folderIn(parent: string): string {
  return temporaryDirectory({ parent, removedBy: onTestFinished }).path;
}

it.each([
  [29, 'cjs', tools],
  [29, 'mjs', tools],
  [30, 'mjs', project],
])('Jest %i loads every entry and opens nodes in a .%s file', (_version, extension, home) => {
  const cwd = folderIn(project);
  cpSync(template, cwd, { recursive: true });
  const [jest, testEnvironment] = [
    `${home}/node_modules/jest/bin/jest.js`,
    `${home}/node_modules/jest-environment-node`,
  ];
  const config = JSON.stringify({ testEnvironment, testRegex: `spec\\.${extension}$`, testTimeout: 60_000 });
  const flags = extension === 'mjs' ? ['--experimental-vm-modules'] : [];
  const args = [...flags, jest, '--runInBand', '--no-watchman', '--json', '--config', config];

  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd,
    env,
    encoding: 'utf8',
    timeout: 150_000,
  });

  expect(status, stderr).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ numPassedTests: 3 });
});

const quickStart =
  /## Quick start.*?```js\n(.*?)```/s.exec(readFileSync(new URL('../../README.md', import.meta.url), 'utf8'))?.[1] ??
  '';

it.each([
  ['nodemon', [join(tools, 'node_modules/nodemon/bin/nodemon.js'), '--no-update-notifier']],
  ['tsx watch', [join(tools, 'node_modules/tsx/dist/cli.mjs'), 'watch']],
  ['node --watch', ['--watch']],
])('under %s, the quick start runs to its end at the first try, and again after a change', async (_name, args) => {
  const cwd = folderIn(project);
  const save = (text: string): void => writeFileSync(join(cwd, 'app.mjs'), text);
  save(`console.log('first begins'); ${quickStart} console.log('first is done');`);
  const watcher = new Subprocess([...args, 'app.mjs'], { cwd, env, stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(async () => {
    // The program that it watches can keep the output open, so `end` could wait for ever.
    if (watcher.child.kill()) await once(watcher.child, 'exit');
  });
  const printed = (): string => watcher.out.join('\n');

  await until('the first run', () => printed().includes('first is done'));
  save(`${quickStart.replace('{ dataDir', '{ thread: true, dataDir')} console.log('second is done');`);
  await until('the second run', () => printed().includes('second is done'));

  expect(printed().match(/first begins/g)).toHaveLength(1);
});

it('the files that @vercel/nft finds run a node with a thread, and include the table reader and the dashboard', async () => {
  const [app, deployed] = [join(folderIn(project), 'app.mjs'), folderIn(tmpdir())];
  writeFileSync(app, `import 'holdfast/dashboard'; ${quickStart.replace('{ dataDir', '{ thread: true, dataDir')}`);
  const { nodeFileTrace } = createRequire(join(tools, 'package.json'))('@vercel/nft');

  // The dependencies are links that lead out of the project, and the copies stay links.
  const { fileList } = await nodeFileTrace([app], { base: '/' });
  for (const file of fileList) cpSync(join('/', file), join(deployed, file), { recursive: true });

  const printed = execFileSync(process.execPath, [join(deployed, app)], { cwd: deployed, env, encoding: 'utf8' });
  expect(printed).toContain('only one caller at a time');
  for (const file of ['storage/table/row-thread/main.js', 'web/index.html', 'web/main.js']) {
    expect(existsSync(join(deployed, project, 'node_modules/holdfast/dist', file)), file).toBe(true);
  }
});
