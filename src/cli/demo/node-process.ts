import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { packageFile } from '../../platform/index.ts';
import type { DemoNodeSettings, NodeCommand, NodeReport } from './messages.ts';

/** Controls the process of one demo node. */
export class NodeProcess {
  readonly settings: DemoNodeSettings;
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;

  constructor(settings: DemoNodeSettings, hear: (report: NodeReport) => void) {
    this.settings = settings;
    this.#child = fork(packageFile('dist/src/cli/demo/node/main.js'), [JSON.stringify(settings)], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    this.#child.on('message', (report: NodeReport) => hear(report));
    // The process may end during a write. Its exit event is handled separately.
    this.#child.on('error', () => undefined);
    this.#exited = once(this.#child, 'exit');
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  tell(command: NodeCommand): void {
    // The process may have been killed after it sent its request. The answer is dropped then.
    if (this.#child.connected) this.#child.send(command, () => undefined);
  }

  /** Sends SIGKILL, and resolves when the process has ended. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  /**
   * Asks the process to finish and close, and kills it after `timeoutMs`. Resolves to whether it exited with code 0.
   */
  async stop(timeoutMs: number): Promise<boolean> {
    this.tell({ kind: 'stop' });
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), timeoutMs);
    await this.#exited;
    clearTimeout(timer);
    return this.#child.exitCode === 0;
  }
}
