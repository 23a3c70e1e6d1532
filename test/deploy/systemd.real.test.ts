import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { exitCodes } from '../../src/cli/output/exit-codes.ts';
import { SystemdNotifier } from '../../src/cli/serve/systemd-notifier.ts';
import { Holdfast } from '../../src/index.ts';
import { Cli } from '../support/cli.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { quick } from '../support/quick.ts';
import { until } from '../support/waiting.ts';
import { isLinux } from '../systems.ts';

const unit = readFileSync(fileURLToPath(new URL('../../deploy/systemd/holdfast.service', import.meta.url)), 'utf8');
const setting = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(unit)?.[1] ?? '';

vi.setConfig({ testTimeout: 60_000 });

let folder = '';
let environment: NodeJS.ProcessEnv = {};
beforeEach(() => {
  folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  environment = { PATH: `${folder}:${process.env['PATH']}`, NOTIFY_SOCKET: join(folder, 'socket') };
});

/** Puts a program in the place of `systemd-notify` that records its arguments. */
function standIn(script = `echo "$@" >> "${folder}/messages"`): void {
  writeFileSync(join(folder, 'systemd-notify'), `#!/bin/sh\n${script}\n`);
  chmodSync(join(folder, 'systemd-notify'), 0o755);
}

function messages(): readonly string[] {
  const path = join(folder, 'messages');
  return existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split('\n') : [];
}

const pings = (): number => messages().filter((message) => message === 'WATCHDOG=1').length;

describe.runIf(isLinux)('holdfast.service', () => {
  /** Starts the command of the unit file, with its environment and this configuration. */
  async function start(config: object): Promise<Cli> {
    const [program, ...args] = setting('ExecStart').split(' ');
    const [name = '', dataDir] = setting('Environment').split('=');
    expect([program, args.at(-1), dataDir]).toEqual([
      '/usr/local/bin/holdfast',
      '/etc/holdfast.json',
      `/var/lib/${setting('StateDirectory')}/node`,
    ]);
    const file = join(folder, 'holdfast.json');
    const [listen, health] = await freePorts(2);
    writeFileSync(
      file,
      JSON.stringify({ listen: `127.0.0.1:${listen}`, healthListen: `127.0.0.1:${health}`, ...config }),
    );
    return new Cli([...args.slice(0, -1), file], { ...environment, [name]: join(folder, 'node') });
  }

  it('is ready when the node serves, pings the watchdog, and announces its stop', async () => {
    standIn();
    environment = { ...environment, WATCHDOG_USEC: '300000' };
    await using node = await start({ nodeId: 'a' });

    await until('three pings', () => pings() >= 3);
    expect(messages()[0]).toBe('READY=1');
    expect(await node.kill('SIGTERM')).toBe(0);

    await until('the last message', () => messages().includes('STOPPING=1'));
  });

  it('refuses for good to begin a new cluster while the directory of the file has the data of the node', async () => {
    standIn();
    const dataDir = join(folder, 'fast-disk');
    await (await Holdfast.open({ ...quick, nodeId: 'a', dataDir })).close();

    await using node = await start({ nodeId: 'a', dataDir });

    const code = await node.end();
    expect(setting('RestartPreventExitStatus').split(' ')).toContain(`${code}`);
    expect(node.stderr).toContain(`${dataDir} has its data`);
    expect([existsSync(join(folder, 'node')), messages()]).toEqual([false, []]);
  });

  it('is not ready while the node waits for the others', async () => {
    standIn();
    const [other] = await freePorts(1);
    const [own] = await freePorts(1);
    const members = { a: `127.0.0.1:${own}`, b: `127.0.0.1:${other}` };
    await using node = await start({ nodeId: 'a', listen: members.a, members });

    await until('a blank node', () => node.out.some((line) => line.includes('this node is blank')));
    expect(await node.kill('SIGTERM')).toBe(0);

    expect(messages()).toEqual([]);
  });

  it('keeps running when systemd-notify fails, and logs the error', async () => {
    standIn('exit 1');
    await using node = await start({ nodeId: 'a' });

    const line = await until('a warning', () => node.out.find((text) => text.includes('"level":"warn"')));

    expect(line).toContain('check that the program systemd-notify works');
    expect(await node.kill('SIGTERM')).toBe(0);
  });

  it('may ask for the addresses of its machine', () => {
    expect(setting('RestrictAddressFamilies').split(' ')).toContain('AF_NETLINK');
  });

  it('is not restarted with a wrong configuration or damaged data', () => {
    expect(setting('Restart')).toBe('on-failure');
    expect(setting('RestartPreventExitStatus')).toBe(`${exitCodes.usage} ${exitCodes.dataDir}`);
  });
});

describe.runIf(isLinux)('the systemd notifier', () => {
  const warn = (error: unknown): void => {
    throw error;
  };

  it('pings the watchdog only while the process is healthy', async () => {
    standIn();
    let isHealthy = false;
    let questions = 0;
    const notifier = new SystemdNotifier({
      environment: { ...environment, WATCHDOG_USEC: '30000', WATCHDOG_PID: String(process.pid) },
      isHealthy: async () => {
        questions += 1;
        return isHealthy;
      },
      warn,
    });
    await notifier.ready();
    await until('several questions', () => questions >= 5);
    expect(messages()).toEqual(['READY=1']);

    isHealthy = true;
    await until('a ping', () => pings() > 0);
    await notifier.close();
  });

  it.each([
    ['a process without a watchdog', {}],
    ['the child of a service', { WATCHDOG_USEC: '30000', WATCHDOG_PID: '1' }],
  ])('never checks the health of %s', async (_, variables) => {
    standIn();
    const isHealthy = vi.fn(async () => true);
    const notifier = new SystemdNotifier({ environment: { ...environment, ...variables }, isHealthy, warn });

    await notifier.ready();
    await notifier.stopping();

    expect(messages()).toEqual(['READY=1', 'STOPPING=1']);
    expect(isHealthy).not.toHaveBeenCalled();
  });

  it('calls nothing when systemd did not start the process', async () => {
    standIn();
    const { PATH } = environment;
    const notifier = new SystemdNotifier({ environment: { PATH }, isHealthy: async () => true, warn });

    await notifier.ready();

    expect(messages()).toEqual([]);
  });
});
