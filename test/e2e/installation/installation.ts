import { mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Shell } from '../shell.ts';

const tools = fileURLToPath(new URL('tools.sh', import.meta.url));
const packages = fileURLToPath(new URL('../../../node_modules', import.meta.url));

const addresses = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];

/** The operator's project and the three machines of docs/production.md, as folders and loopback addresses of this one. */
export class Installation implements AsyncDisposable {
  /** One for all nodes, and two for each machine. */
  static readonly portCount: number = 1 + 2 * addresses.length;
  readonly #shell = new Shell();
  readonly #nodePort: number | undefined;
  readonly #machines = addresses.map((address) => this.pathOf(`machines/${address}`));

  constructor([nodePort, ...ports]: readonly number[]) {
    this.#nodePort = nodePort;
    // The folder of the shell comes first on its path.
    for (const name of ['ssh', 'scp', 'systemctl', 'npm', 'npx', 'id', 'useradd', 'chown']) {
      symlinkSync(tools, this.pathOf(name));
    }
    for (const machine of this.#machines) {
      for (const folder of ['etc/systemd/system', 'tmp']) mkdirSync(join(machine, folder), { recursive: true });
      const rules = [
        ...['/opt/shop', '/var/lib/shop', '/etc/systemd'].map((path) => `s|${path}|${machine}&|g`),
        ...[3000, 8400].map((port) => `s|\\([:=]\\)${port}\\b|\\1${ports.pop()}|g`),
      ];
      writeFileSync(join(machine, 'local.sed'), rules.join('\n'));
      for (const name of ['pid', 'log', 'failures']) writeFileSync(join(machine, name), '');
    }
  }

  get endpoints(): readonly string[] {
    return addresses.map((address) => `${address}:${this.#nodePort}`);
  }

  /** The build that the service of each machine runs. */
  get builds(): readonly string[] {
    return this.#read('pid').map((pid) => readlinkSync(`/proc/${pid}/cwd/node_modules/holdfast`));
  }

  /** The exit codes of services, other than 0. */
  get failures(): readonly string[] {
    return this.#read('failures');
  }

  get temporaryFiles(): readonly string[] {
    return this.#machines.flatMap((machine) => readdirSync(join(machine, 'tmp')));
  }

  pathOf(name: string): string {
    return join(this.#shell.folder, name);
  }

  /** Types lines of the manual in the project, and returns their output. Throws if a command fails. */
  async type(lines: string): Promise<string> {
    const local = lines.replaceAll('10.0.0.', '127.0.0.').replaceAll(':7400', `:${this.#nodePort}`);
    const setUp = `export MACHINES=$PWD/machines PACKAGES=${packages}; trap 'echo "failed: $BASH_COMMAND"' ERR`;
    const { code, output } = await this.#shell.type(`${setUp}\n${local}`);
    if (code === 0 && !/^failed: /m.test(output)) return output;
    throw new Error([lines, output, ...this.#read('log').map((log) => log.slice(-1_500))].join('\n'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#shell.type('kill -9 $(cat machines/*/pid); while grep -q . machines/*/pid; do sleep 0.05; done');
    await this.#shell[Symbol.asyncDispose]();
  }

  #read(name: string): readonly string[] {
    return this.#machines.flatMap((machine) => readFileSync(join(machine, name), 'utf8').trim() || []);
  }
}
