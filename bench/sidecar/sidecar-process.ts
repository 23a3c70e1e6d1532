import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { until } from '../clock.ts';
import { adopt, killed } from '../processes/children.ts';

/** Loaded into the sidecar, so that it answers each message with the size of its heap. */
const heapReporter =
  "data:text/javascript,process.on('message', () => { gc(); gc(); process.send(process.memoryUsage().heapUsed); })";

/** A running `holdfast sidecar`, and its callers. They keep their connections open. */
export class SidecarProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #socketPath: string;
  readonly #agent = new Agent({ keepAlive: true });

  private constructor(child: ChildProcess, socketPath: string) {
    this.#child = child;
    this.#socketPath = socketPath;
  }

  static async start(root: string, socketPath: string, endpoints: readonly string[]): Promise<SidecarProcess> {
    const args = ['sidecar', '--socket', socketPath, '--endpoints', endpoints.join()];
    const child = fork(join(root, 'dist/src/cli/main.js'), args, {
      execArgv: ['--expose-gc', '--import', heapReporter],
    });
    adopt(child);
    await until('the socket of the sidecar', () => existsSync(socketPath));
    return new SidecarProcess(child, socketPath);
  }

  /** Resolves to a function that releases the lock. */
  async acquire(lock: string): Promise<() => Promise<unknown>> {
    const { id } = JSON.parse(await this.#call('POST', '/v1/holds', 201, JSON.stringify({ locks: [{ lock }] })));
    return () => this.#call('DELETE', `/v1/holds/${id}`, 204);
  }

  /** After a garbage collection. */
  async heapMiB(): Promise<number> {
    this.#child.send('heap');
    const [bytes] = await once(this.#child, 'message');
    return bytes / 2 ** 20;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#agent.destroy();
    await killed(this.#child);
  }

  #call(method: string, path: string, status: number, body?: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const call = request({ socketPath: this.#socketPath, agent: this.#agent, method, path }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (chunk: string) => {
          text += chunk;
        });
        response.on('end', () => (response.statusCode === status ? resolve(text) : reject(new Error(text))));
      });
      call.on('error', reject).end(body);
    });
  }
}
