import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { get } from 'node:http';
import { connect } from 'node:http2';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { Subprocess } from '../../test/support/subprocess.ts';
import { count } from '../options.ts';
import { chosenParts, type Run, reportFor, type Suite } from '../suite.ts';
import { adapters, type ServerSettings } from './messages.ts';

interface Settings {
  readonly rounds: number;
}

interface Answer {
  readonly name: string;
  readonly writes: number;
  readonly bytes: number;
}

const answers: readonly Answer[] = [
  { name: '64 KiB', writes: 2_000, bytes: 65_536 },
  { name: '40 bytes', writes: 50_000, bytes: 40 },
];

const parts = adapters.map((name) => ({ name, about: `a route of holdfast/${name}` }));

/** The same route with and without a lock, in one server. The routes take turns, and so do the checkouts. */
export const streamsSuite: Suite<Settings> = {
  name: 'streams',
  about: 'the processor time of a streamed answer with and without a lock, over HTTP/1.1 and HTTP/2',
  parts,
  takesCompare: true,
  needsLinux: false,
  options: { rounds: count('answers of each kind') },
  defaults: { rounds: 9 },
  measure,
};

async function measure(run: Run, { rounds }: Settings): Promise<void> {
  const roots = Object.entries({ holdfast: run.root, ...(run.otherRoot && { other: run.otherRoot }) });
  for (const { name: adapter } of chosenParts(run, parts)) {
    for (const isHttp2 of [false, true]) {
      await using stack = new AsyncDisposableStack();
      const servers = new Map<string, Server>();
      for (const [subject, root] of roots) {
        const dataDir = await mkdtemp(join(run.folder, 'streams-'));
        servers.set(subject, await startServer(stack, { root, dataDir, adapter, isHttp2 }));
      }
      for (const answer of answers) {
        const point = `HTTP/${isHttp2 ? '2' : '1.1'}, ${answer.name}`;
        for (const [subject, pairs] of await compare(servers, answer, rounds)) {
          const report = reportFor(run, subject, adapter, point);
          report('without a lock', 'ms', ...pairs.map(({ plain }) => plain));
          report('under a lock', 'ms', ...pairs.map(({ locked }) => locked));
          report('under a lock / without', '', ...pairs.map(({ plain, locked }) => locked / plain));
        }
      }
    }
  }
}

type Route = 'plain' | 'locked';
type Pair = Record<Route, number>;

/** Downloads an answer, and resolves with the milliseconds of processor time that the server took for it. */
type Server = (route: Route, answer: Answer) => Promise<number>;

/** These rounds are left out, because the server still compiles its code. */
const warmUpRounds = 2;

async function compare(servers: Map<string, Server>, answer: Answer, rounds: number): Promise<Map<string, Pair[]>> {
  const pairs = new Map<string, Pair[]>();
  for (let round = -warmUpRounds; round < rounds; round += 1) {
    // An answer can pay for the garbage of the one before it.
    const routes: readonly Route[] = round % 2 === 0 ? ['plain', 'locked'] : ['locked', 'plain'];
    for (const [subject, server] of servers) {
      const pair = { plain: 0, locked: 0 };
      for (const route of routes) pair[route] = await server(route, answer);
      if (round >= 0) pairs.getOrInsert(subject, []).push(pair);
    }
  }
  return pairs;
}

async function startServer(stack: AsyncDisposableStack, settings: ServerSettings): Promise<Server> {
  const args = [fileURLToPath(new URL('server/main.ts', import.meta.url)), JSON.stringify(settings)];
  const server = stack.use(new Subprocess(args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] }));
  const ended = server.end().then((ending) => new Error(`the server has ended with ${ending}`));
  const nextNumber = async (): Promise<number> => {
    const message = await Promise.race([once(server.child, 'message'), ended]);
    if (!Array.isArray(message)) throw message;
    return message[0];
  };
  const processorMs = (): Promise<number> => {
    server.send('time');
    return nextNumber();
  };
  const origin = `http://127.0.0.1:${await nextNumber()}`;
  const session = settings.isHttp2 ? stack.adopt(connect(origin), (each) => each.destroy()) : undefined;
  return async (route, { writes, bytes }) => {
    const path = `/${route}?writes=${writes}&bytes=${bytes}`;
    const before = await processorMs();
    const body: Readable = session?.request({ ':path': path }) ?? (await once(get(origin + path), 'response'))[0];
    let received = 0;
    body.on('data', (chunk: Buffer) => (received += chunk.length));
    await once(body, 'end');
    if (received !== writes * bytes) throw new Error(`${path} has given ${received} bytes`);
    return (await processorMs()) - before;
  };
}
