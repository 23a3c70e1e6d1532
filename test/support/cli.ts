import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bareEnvironment } from './environment.ts';
import { type Ending, Subprocess } from './subprocess.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));

/** A running `holdfast`, whatever the command. It inherits no variable that configures Holdfast. */
export class Cli extends Subprocess {
  /** `root`: the folder with the `dist` to run. */
  constructor(args: readonly string[], environment: NodeJS.ProcessEnv = {}, root: string = repository) {
    const main = join(root, 'dist/src/cli/main.js');
    super([main, ...args], { stdio: ['ignore', 'pipe', 'pipe'], env: { ...bareEnvironment(), ...environment } });
  }
}

/** The environment of a process that first runs this module. */
export const preloading = (source: string): NodeJS.ProcessEnv => ({
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(source)}`,
});

/** Runs `holdfast` to its end. */
export async function run(
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): Promise<{ readonly code: Ending; readonly out: string; readonly stderr: string }> {
  const cli = new Cli(args, environment);
  const code = await cli.end();
  return { code, out: cli.out.join('\n'), stderr: cli.stderr };
}
