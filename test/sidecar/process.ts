import { copyFileSync, writeFileSync } from 'node:fs';
import { type RequestOptions, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { blocksOf, document } from '../docs/markdown.ts';
import { Cli } from '../support/cli.ts';
import type { Subprocess } from '../support/subprocess.ts';
import { until } from '../support/waiting.ts';
import { checkAnswer } from './openapi.ts';
import type { Reply } from './scene.ts';

/** Starts `holdfast sidecar`, and does not wait for it. */
export const spawnSidecar = (socket: string, endpoints: readonly string[], flags: readonly string[] = []): Cli =>
  new Cli(['sidecar', '--socket', socket, '--endpoints', endpoints.join(), '--connect-timeout', '120s', ...flags]);

/** Waits until the sidecar listens. */
export async function listening<Process extends Subprocess>(sidecar: Process): Promise<Process> {
  await until('the sidecar to listen', () => {
    if (!sidecar.isRunning) throw new Error(`the sidecar has ended: ${sidecar.stderr}`);
    return sidecar.stderr.includes('the sidecar listens at');
  });
  return sidecar;
}

/** Sends a request on a connection of its own, and checks the answer against the OpenAPI file. */
export function ask(
  socketPath: string,
  method: string,
  path: string,
  body?: unknown,
  options: RequestOptions = {},
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const call = request({ socketPath, method, path, agent: false, ...options }, (response) => {
      const status = response.statusCode ?? 0;
      const read = (sent: string): Reply => {
        const answer = sent === '' ? undefined : JSON.parse(sent);
        checkAnswer({
          method,
          path,
          status,
          body: answer,
          contentType: response.headers['content-type'] ?? (answer && 'none'),
        });
        return { ...answer, status };
      };
      text(response).then(read).then(resolve, reject);
    });
    call.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body));
  });
}

/** The block of the manual's page that follows this comment. */
export function manualBlock(comment: string): string {
  const block = blocksOf(document('docs/sidecar.md')).find(({ lead }) => lead === `<!-- ${comment} -->`);
  if (block === undefined) throw new Error(`the page has no block after "${comment}"`);
  return block.code;
}

/** Writes the Python module, and the manual's program that uses it, into a folder. */
export function writePythonExample(folder: string): void {
  copyFileSync(new URL('../../examples/python/holdfast.py', import.meta.url), join(folder, 'holdfast.py'));
  writeFileSync(join(folder, 'report.py'), manualBlock('file report.py'));
}
