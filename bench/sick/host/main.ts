import { execFileSync } from 'node:child_process';
import { open, stat } from 'node:fs/promises';
import { libraryAt } from '../../adapters/holdfast.ts';
import { benchClientOf } from '../../clients/generator/holdfast.ts';
import { lineLogger } from '../line-logger.ts';
import { User } from '../user.ts';

// An application with a node in a thread. It uses locks as the clients do, and prints its events and the node's log.

interface HostSettings {
  readonly root: string;
  readonly pauseMs: number;
  readonly nodeId: string;
  readonly members: Readonly<Record<string, string>>;
  readonly listen: string;
  readonly dataDir: string;
}

const { root, pauseMs, ...options }: HostSettings = JSON.parse(process.argv[2] ?? '{}');

// Opening a named pipe without a writer occupies a thread of libuv's pool for ever, and needs no processor.
process.once('SIGUSR2', () => {
  execFileSync('mkfifo', ['pipe']);
  for (let left = Number(process.env['UV_THREADPOOL_SIZE'] ?? 4); left > 0; left -= 1) void open('pipe', 'r');
  const timer = setInterval(() => console.log('a task still waits for the pool'), 1_000);
  void stat('.').then(() => clearInterval(timer));
});

const { Holdfast } = await libraryAt(root);
const node = await Holdfast.open({ ...options, insecure: true, thread: true, logger: lineLogger('info', console.log) });
await new User(options.nodeId, pauseMs, (event) => console.log(JSON.stringify(event))).run(async () =>
  benchClientOf(node),
);
