import { once } from 'node:events';
import { symlinkSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { measureDescriptors } from '../../../src/platform/descriptor-reserve.ts';
import { type Clock, DescriptorReserve, type MeasureDescriptors, systemClock } from '../../../src/platform/index.ts';
import { ClientStreams } from '../../../src/transport/clients/client-streams.ts';
import { type ClientAcceptor, connectClient, type Refused } from '../../../src/transport/index.ts';
import { defaultTransportLimits, defaultTransportTiming } from '../../../src/transport/limits.ts';
import { ConnectionListener } from '../../../src/transport/listen/connection-listener.ts';
import { RateLimitedLog, silentLogger } from '../../../src/transport/rate-limited-log.ts';
import { ReceiveWindows } from '../../../src/transport/streams/receive-windows.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { needsPosix } from '../../systems.ts';
import { Waitable } from '../node.ts';

const ignore = (): void => undefined;

/** The listener of a process, by default with a reserve of 16 descriptors. The test says how many are free. */
class Listening extends Waitable implements ClientAcceptor {
  readonly warnings: string[] = [];
  /** The labels of the connected clients, the oldest first. */
  readonly served = new Set<string>();
  limit = 64;
  free = 64;
  endpoint = '';

  async start(kind: 'tcp' | 'local'): Promise<this> {
    let now = 0;
    // No measurement is used twice.
    const clock: Clock = { ...systemClock, now: () => (now += 1_000) };
    const context = {
      clock,
      limits: defaultTransportLimits,
      timing: { ...defaultTransportTiming, inboundHelloMs: 600_000 },
      notices: new RateLimitedLog({ ...silentLogger, warn: (_, text) => this.warnings.push(text) }, clock),
      windows: new ReceiveWindows(systemClock),
      security: { insecure: false },
      measureDescriptors: () => ({ limit: this.limit, open: this.limit - this.free }),
    };
    const listener = new ConnectionListener(context);
    const streams = new ClientStreams(listener, context, this);
    const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
    onTestFinished(async () => {
      streams.close();
      await listener.close();
    });
    if (kind === 'tcp') this.endpoint = `127.0.0.1:${await listener.listen({ host: '127.0.0.1', port: 0 })}`;
    else {
      await listener.listenLocally(join(folder, 'socket'));
      this.endpoint = `unix:${join(folder, 'socket')}`;
    }
    return this;
  }

  accept({ label }: { readonly label: string }): ReturnType<ClientAcceptor['accept']> {
    this.served.add(label);
    const closed = (): void => {
      this.served.delete(label);
      this.free += 1;
      this.happened();
    };
    return { hello: { clusterId: 'c1', nodeId: 'a' }, handlers: { receive: ignore, drained: ignore, closed } };
  }

  /** Connects a client, and returns the answer of the node. */
  answerTo(label: string, requireLeader = true): Promise<'accepted' | Refused | undefined> {
    return new Promise((resolve) => {
      const channel = connectClient({
        endpoint: this.endpoint,
        hello: { clusterId: undefined, label, requireLeader },
        clock: systemClock,
        insecure: false,
        dialTimeoutMs: 60_000,
        opened: () => resolve('accepted'),
        handlers: { receive: ignore, drained: ignore, closed: ({ refused }) => resolve(refused) },
      });
      onTestFinished(() => channel.close());
    });
  }
}

describe('a node that is short of file descriptors', () => {
  it('refuses a client with OVERLOADED and the remedy, and accepts it when the reserve is free again', async () => {
    const node = await new Listening().start('tcp');
    node.free = 12;
    expect(await node.answerTo('worker')).toEqual({ code: 'OVERLOADED', text: expect.stringContaining('ulimit -n') });

    node.free = 16;
    expect(await node.answerTo('worker')).toBe('accepted');
  });

  it('accepts a few clients although its application uses most of the limit', async () => {
    const node = await new Listening().start('tcp');
    node.limit = 4_096;
    node.free = 100;

    for (const label of 'abc') expect(await node.answerTo(label)).toBe('accepted');
  });

  it('lets a question for its status use half of the reserve', async () => {
    const node = await new Listening().start('tcp');
    node.free = 8;
    expect(await node.answerTo('status', false)).toBe('accepted');

    node.free = 4;
    expect(await node.answerTo('status', false)).toMatchObject({ code: 'OVERLOADED' });
  });

  it('lets the processes that share it use three quarters of the reserve', async () => {
    needsPosix('a socket among files');
    const node = await new Listening().start('local');
    node.free = 4;
    expect(await node.answerTo('worker')).toBe('accepted');

    node.free = 0;
    expect(await node.answerTo('worker')).toMatchObject({ code: 'OVERLOADED' });
  });

  it('disconnects its newest clients when the application takes the reserve, until half of it is free', async () => {
    const node = await new Listening().start('tcp');
    for (const label of 'abcdefg') await node.answerTo(label);

    node.free = 3;
    await node.until(() => node.free >= 8);

    expect([...node.served]).toEqual(['a', 'b']);
    expect(node.warnings).toEqual([expect.stringContaining('disconnects 5 of its clients')]);
  });

  it('closes the oldest silent connections, and still answers a new one', async () => {
    const node = await new Listening().start('tcp');
    node.free = 0;
    const ends: Promise<unknown>[] = [];
    for (let count = 0; count < 10; count += 1) {
      const socket = connect(Number(node.endpoint.split(':')[1]), '127.0.0.1').resume();
      ends.push(once(socket, 'close'));
      await once(socket, 'connect');
    }

    await Promise.all(ends.slice(0, 6));

    expect(await node.answerTo('worker')).toMatchObject({ code: 'OVERLOADED' });
  });
});

describe('the reserve of file descriptors', () => {
  const stoppedClock: Clock = { ...systemClock, now: () => 0 };
  const reserveWith = (measure: MeasureDescriptors, connections = (): number => 0): DescriptorReserve =>
    new DescriptorReserve({ clock: stoppedClock, connections, measure });

  it.each([
    [100, 50, 25],
    [1_024, 700, 256],
    [1_024, 100, 100],
    [1_024, 3, 64],
    [1_048_576, 10_000, 1_024],
  ])('of a process with the limit %i and %i connections is %i', (limit, connections, expected) => {
    const reserve = reserveWith(
      () => ({ limit, open: limit }),
      () => connections,
    );

    expect(reserve.shortfall('whole')).toBe(expected);
  });

  it('counts the connections that came and went since the last measurement', () => {
    let connections = 50;
    const reserve = reserveWith(
      () => ({ limit: 100, open: 75 }),
      () => connections,
    );
    expect(reserve.shortfall('whole')).toBe(0);

    connections = 60;
    expect(reserve.shortfall('whole')).toBe(10);
    connections = 53;
    expect(reserve.shortfall('whole')).toBe(3);
  });

  it('is used up if no descriptor is left to measure with, and free if the system does not tell', () => {
    expect(reserveWith(() => 'exhausted').shortfall('quarter')).toBeGreaterThan(0);
    expect(reserveWith(() => 'unknown').shortfall('whole')).toBe(0);
  });
});

describe.runIf(process.platform === 'linux')('the file descriptors of a process', () => {
  /** The directory of a process with these figures, and with the few descriptors of this one. */
  function processWith(limit: number, slots: number): string {
    const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
    writeFileSync(
      join(folder, 'limits'),
      `Max open files            ${limit}              ${limit}              files\n`,
    );
    writeFileSync(join(folder, 'status'), `Name:\tnode\nFDSize:\t${slots}\n`);
    symlinkSync('/proc/self/fd', join(folder, 'fd'));
    return folder;
  }

  it('are not counted while their table is far below the limit', () => {
    expect(measureDescriptors(processWith(524_288, 131_072))).toEqual({ limit: 524_288, open: 131_072 });
  });

  it.each([524_288, 0])('are counted if the size of their table is given as %i', (slots) => {
    expect(measureDescriptors(processWith(524_288, slots))).toSatisfy(({ open }) => open > 0 && open < 10_000);
  });
});
