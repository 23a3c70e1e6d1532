// Runs `first-steps.mjs` with the Windows build of Node.js under Wine: `node test/platforms/wine.mjs [VERSION | NODE.EXE]...`.
// Needs a built clone and `wine`. A version, by default 26, is installed from conda-forge with `micromamba`.
import { spawnSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-wine-'));
const env = {
  ...process.env,
  WINEPREFIX: join(folder, 'prefix'),
  WINEDEBUG: '-all',
  WINEDLLOVERRIDES: 'mscoree,mshtml=',
};
const remedies = {
  wine: 'on Debian, run "apt-get install wine wine64"',
  micromamba: 'install it, or pass the path of a node.exe',
};

try {
  console.log(run('wine', '--version').trim().split('\n').at(-1));
  // Node.js refuses the older Windows that Wine may claim to be.
  run('wine', 'winecfg', '-v', 'win10');
  for (const wanted of process.argv.length > 2 ? process.argv.slice(2) : ['26']) {
    console.log(run('wine', wanted.endsWith('.exe') ? resolve(wanted) : install(wanted), 'first-steps.mjs'));
  }
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
} finally {
  // Ends the processes of this prefix only, and waits for that.
  for (const flag of ['-k', '-w']) spawnSync('wineserver', [flag], { env });
  rmSync(folder, { recursive: true, force: true });
}

function install(version) {
  const prefix = join(folder, `node-${version}`);
  run('micromamba', 'create', '-y', '-p', prefix, '--platform', 'win-64', '-c', 'conda-forge', `nodejs=${version}`);
  return join(prefix, 'node.exe');
}

/** Returns the output of a program. It goes through a file, because under Wine, Node.js cannot open a pipe of Linux. */
function run(program, ...args) {
  const path = join(mkdtempSync(join(folder, 'run-')), 'output');
  const file = openSync(path, 'w');
  const options = { cwd: import.meta.dirname, env, stdio: ['ignore', file, file], timeout: 900_000 };
  const { status, error } = spawnSync(program, args, options);
  closeSync(file);
  if (error?.code === 'ENOENT') throw new Error(`${program} was not found: ${remedies[program]}`);
  const output = readFileSync(path, 'utf8');
  if (status !== 0) throw new Error(`${output}\n${program} ${args.join(' ')} failed: ${error?.message ?? status}`);
  return output;
}
