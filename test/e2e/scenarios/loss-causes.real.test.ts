import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Cause, causesIn } from '../../sim/losses/named-causes.ts';
import { Cli, run } from '../../support/cli.ts';
import { routedBy } from '../../support/links.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { until } from '../../support/waiting.ts';

const program = fileURLToPath(new URL('../programs/losing.mjs', import.meta.url));

const sessionTtl = 3_000;

/** Longer than any holder survives here. */
const stallMs = 4_500;

/** Starts a process, and waits until it holds the lock. */
async function hold(
  name: string,
  options: object,
  { maxHold, env }: { maxHold?: number; env?: NodeJS.ProcessEnv } = {},
) {
  const args = [JSON.stringify({ sessionTtl, ...options }), name, JSON.stringify({ maxHold })];
  const child = new Subprocess([program, ...args], { env: { ...process.env, ...env } });
  const { out, errors } = child;
  const warnings = (): readonly string[] => errors.filter((line) => line.includes('HoldfastWarning: lost'));
  await until(`${name} to be held`, () => out.length > 0 || !child.isRunning);
  return {
    child,
    /** The error and the only warning both name this cause and no other. */
    async expectCause(cause: Cause): Promise<void> {
      await until(`the loss of ${name}`, () => out.length > 1 && warnings().length > 0);
      const texts = [out[1] ?? '', ...warnings()];
      const named = texts.map((text) => causesIn(text).map((each) => each.cause));
      expect(named, texts.join('\n')).toEqual([[cause], [cause]]);
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await child.kill();
    },
  };
}

let serving: ProcessCluster;
beforeAll(async () => {
  serving = await ProcessCluster.start(['a', 'b', 'c'], { flags: ['--election-timeout', '500ms'] });
});
afterAll(() => serving.stop());

describe('a process in a healthy cluster names the cause of its loss:', () => {
  it.concurrent.each([
    ['blocked or stopped', {}],
    ['blocked', { thread: true, maxEventLoopBlock: 500 }],
  ] as const)('%s', async (cause, options) => {
    await using holder = await hold(cause, { endpoints: serving.endpoints, ...options });
    holder.child.write(String(stallMs));
    await holder.expectCause(cause);
  });

  it.concurrent('a block of an embedded node without a thread', async () => {
    await using holder = await hold('embedded', { dataDir: serving.dataDir('embedded') });
    holder.child.write(String(stallMs));
    await holder.expectCause('blocked or stopped');
  });

  it.concurrent('a stop, which a thread tells from a block', async () => {
    await using holder = await hold('stop', { endpoints: serving.endpoints, thread: true });
    holder.child.signal('SIGSTOP');
    await pause(stallMs);
    holder.child.signal('SIGCONT');
    await holder.expectCause('stopped');
  });

  it('maxHold', async () => {
    await using holder = await hold('bounded', { endpoints: serving.endpoints }, { maxHold: 1_000 });
    await holder.expectCause('maxHold');
  });

  it('an operator', async () => {
    await using holder = await hold('forced', { endpoints: serving.endpoints, sessionTtl: 60_000 });
    await run(['release', 'forced', '--force', '--reason', 'it hangs', '--endpoints', serving.endpoints.join()]);
    await holder.expectCause('operator');
  });

  it('late answers', async () => {
    const link = await TcpProxy.to(Number(serving.addressOf('a').split(':')[1]));
    // The client would otherwise move to the addresses that the nodes advertise.
    const routes = serving.endpoints.map((endpoint) => [endpoint, { port: link.port, connectMs: 0 }]);
    const env = routedBy(Object.fromEntries(routes));
    await using holder = await hold('late', { endpoints: [serving.addressOf('a')] }, { env });
    const start = performance.now();
    const growing = setInterval(() => link.delay((performance.now() - start) / 6), 20);
    try {
      await holder.expectCause('late');
    } finally {
      clearInterval(growing);
      await link.close();
    }
  });
});

describe('processes in a failing cluster name the cause of their loss:', () => {
  it('no leader, and then no node', async () => {
    const endpoints = ['--endpoints', serving.endpoints.join()];
    await using command = new Cli(['lock', 'command', '--ttl', '4s', ...endpoints, '--', 'sleep', '600']);
    await using leaderless = await hold('leaderless', { endpoints: serving.endpoints });
    await using unreachable = await hold('unreachable', { endpoints: serving.endpoints, sessionTtl: 9_000 });
    await using client = await serving.connect();
    await until(
      'the command to hold its lock',
      async () => (await client.list({ prefix: 'command' })).locks.length > 0,
    );
    await client.close();

    await Promise.all(['a', 'b'].map((id) => serving.node(id).kill()));
    await leaderless.expectCause('leaderless');
    await until('the report of the command', () => command.stderr.includes('was lost'));
    await serving.node('c').kill();

    await unreachable.expectCause('unreachable');
    expect(command.errors).toEqual([
      expect.stringMatching(/the command was killed: .*no leader was known.*raise --ttl \(4000 ms\)/),
    ]);
  });
});
