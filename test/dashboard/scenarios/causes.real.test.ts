import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HoldfastClient } from 'holdfast';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cli, run } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { isPosix } from '../../systems.ts';
import { browserPath, openBrowser, openPage } from '../browser.ts';
import { closeAll, closeAtEnd } from '../site.ts';
import { linkOf } from '../ui-command.ts';

afterAll(closeAll);

const withUi = ['--ui', '127.0.0.1:0'];
const by = { actor: 'ops', reason: 'a test' };

let browser: BrowserContext;

/** The page of a node that runs with `--ui`. */
async function pageOf(cluster: ProcessCluster, id: string): Promise<Page> {
  const line = await until('the dashboard', () => cluster.node(id).out.find((each) => each.includes('dashboard is')));
  const { url, tokenFile } = JSON.parse(line);
  return (await openPage(browser, `${url}#token=${readFileSync(tokenFile, 'utf8').trim()}`)).page;
}

const textOf = (page: Page, selector: string) => async (): Promise<string> =>
  (await page.locator(selector).allInnerTexts()).join('\n');

describe.skipIf(browserPath === undefined)('a browser (skipped if there is no Chromium on the PATH)', () => {
  beforeAll(async () => {
    browser = await openBrowser();
  }, 60_000);

  it('says of a node that is killed, or without its data, what status and doctor say, also on the page of that node', async () => {
    await using cluster = await ProcessCluster.start(['a', 'b', 'c'], { flags: withUi });
    await using client = await cluster.connect();
    await client.acquireLock('ledger');
    await cluster.node('c').kill();
    await cluster.leader(['a', 'b']);
    for (const id of ['a', 'b']) {
      const page = await pageOf(cluster, id);
      await expect.poll(textOf(page, '.health')).toMatch(/c does not answer at \S+: nobody listens there\. Start c/);
      await page.close();
    }
    cluster.wipe('c');
    cluster.start('c');
    const [other, own] = [await pageOf(cluster, 'a'), await pageOf(cluster, 'c')];

    const cause = 'c runs without its data';
    await expect.poll(textOf(other, '.health')).toContain(cause);
    await expect.poll(textOf(own, '.health')).toMatch(/c runs without its data.*waits to be admitted.*replace c/s);
    const endpoints = ['--endpoints', cluster.endpoints.join()];
    const [status, doctor] = await Promise.all([run(['status', ...endpoints]), run(['doctor', ...endpoints])]);
    expect([status.stderr, doctor.out]).toEqual([expect.stringContaining(cause), expect.stringContaining(cause)]);
    expect(await textOf(other, '.health')()).not.toContain('does not answer');
    expect(await textOf(own, '.waiting, .contention, .history')()).not.toMatch(/No request|Nothing happened|complete/);

    await client.replace('c');

    await own.getByRole('link', { name: 'ledger' }).waitFor();
    await Promise.all([other.close(), own.close()]);
  });

  it('says why a node with data waits for its cluster', async () => {
    await using cluster = await ProcessCluster.start(['a', 'b']);
    await Promise.all([cluster.node('a').kill(), cluster.node('b').kill()]);
    cluster.start('a', { flags: withUi });
    const page = await pageOf(cluster, 'a');

    await expect.poll(textOf(page, '.health')).toMatch(/b does not answer.*nobody listens there/s);
    await page.close();
  });

  it.runIf(isPosix)('names the missing rule once inspect is withdrawn, and misses no event afterwards', async () => {
    await using cluster = await ProcessCluster.prepare(['a']);
    const rules = join(cluster.folder, 'auth.json');
    const allow = (inspect?: readonly string[]): void =>
      writeFileSync(rules, JSON.stringify({ rules: [{ who: '*', acquire: ['*'], operate: ['*'], inspect }] }));
    allow(['*']);
    const node = cluster.start('a', { flags: ['--auth', rules, '--insecure'] });
    await cluster.leader();
    await using client = await cluster.connect();
    await using ui = new Cli(['ui', '--listen', '127.0.0.1:0', '--endpoints', cluster.addressOf('a')]);
    const { page } = await openPage(browser, await linkOf(ui));
    await page.getByText('No request has waited').waitFor();

    // Nodes go on answering a client that may see something, and only leave out the rest.
    allow(['other/*']);
    node.signal('SIGHUP');
    await expect.poll(() => client.inspect('job').catch(({ code }) => code)).toBe('PERMISSION_DENIED');
    await client.acquireLock('job');
    await client.forceRelease('job', by);

    await expect.poll(textOf(page, '.health')).toContain('it needs a rule with "inspect": ["*"]');
    expect(await page.getByText('No request has waited').isVisible()).toBe(false);
    allow();
    node.signal('SIGHUP');
    await page.reload();
    await expect.poll(textOf(page, '.health')).toMatch(/it may inspect nothing.*needs a rule with "inspect"/s);
    allow(['*']);
    node.signal('SIGHUP');
    await expect.poll(textOf(page, '.history')).toContain('ops released job');
    await page.close();
  });

  describe('shows a chain', () => {
    let cluster: ProcessCluster;
    let page: Page;
    let a: HoldfastClient;
    let b: HoldfastClient;
    let c: HoldfastClient;

    beforeAll(async () => {
      cluster = await ProcessCluster.start(['a'], { flags: withUi });
      closeAtEnd(() => cluster.stop());
      a = await cluster.connect({ label: 'A' });
      b = await cluster.connect({ label: 'B' });
      c = await cluster.connect({ label: 'C' });
      page = await pageOf(cluster, 'a');
    });

    /** Resolves when the request waits. */
    const queued = (request: (options: { onQueued: () => void }) => Promise<unknown>): Promise<void> =>
      new Promise((onQueued, reject) => request({ onQueued: () => onQueued() }).catch(reject));

    /** The chain on the page of this lock. */
    async function chainAt(name: string): Promise<() => Promise<string>> {
      await page.goto(new URL(`#/lock/${name}`, page.url()).href);
      await page.getByRole('heading', { name, exact: true }).waitFor();
      return async () => (await textOf(page, '.cause .chain')()).replace(/\n+/g, ' | ');
    }

    it('through a request for several locks to the one that is held', async () => {
      await c.acquireLock('account/9', { owner: 'c' });
      await b.acquireLock('stock', { owner: 'b' });
      await queued((wait) => b.acquireAll([{ lock: 'account/7' }, { lock: 'account/9' }], { owner: 'b', ...wait }));
      await queued((wait) => a.acquireLock('stock', wait));

      await expect.poll(textOf(page, '[data-key="stock"] .chain')).toBe('B (b) waits for account/9, held by C (c)');
      await expect
        .poll(await chainAt('stock'))
        .toBe('A waits for stock, held by B (b) | B (b) waits for account/9, held by C (c)');
    });

    it('that names the held one of several locks also without owners', async () => {
      await using holder = await cluster.connect({ label: 'D' });
      await c.acquireLock('bare/9');
      await holder.acquireLock('bare/stock');
      await queued((wait) => holder.acquireAll([{ lock: 'bare/7' }, { lock: 'bare/9' }], wait));
      await queued((wait) => a.acquireLock('bare/stock', wait));

      await expect.poll(await chainAt('bare/stock')).toContain('The process of that holder waits for bare/9.');
    });

    it('for each request of a queue', async () => {
      await queued((wait) => a.acquireLock('account/7', wait));
      const chain = await chainAt('account/7');
      await expect.poll(chain).toBe('B (b) waits for account/9, held by C (c)');

      await page.getByRole('button', { name: 'Why?' }).nth(1).click();

      await expect.poll(chain).toMatch(/^A waits for account\/7, behind B \(b\) in its queue \| B \(b\) waits for/);
    });

    it.each([
      ['ann', /held by A \(ann\) \| A \(ann\) waits for ann\/lock, held by B \(ben ann\) \| Deadlock /],
      [undefined, /held by A \(ann\) \| The process of that holder waits for none\/lock\..*Owners would give the full/],
    ])('that is a deadlock, or would be one with owners: the last owner is %s', async (last, chain) => {
      const id = last ?? 'none';
      const [pool, lock, third, ben] = [`${id}/pool`, `${id}/lock`, `${id}/third`, `ben ${id}`];
      const [one, other] = [await cluster.connect({ label: 'A' }), await cluster.connect({ label: 'B' })];
      await one.acquireSemaphore(pool, 2, { owner: 'ann' });
      await other.acquireLock(lock, { owner: ben });
      const busy = await c.acquireLock(third);
      const parts = [{ semaphore: other.createSemaphore(pool, 2) }, { lock: third }];
      await queued((wait) => other.acquireAll(parts, { owner: ben, ...wait }));
      await queued((wait) => one.acquireLock(lock, { owner: last, ...wait }));
      await c.changeSemaphoreLimit(pool, 1);
      await busy.release();

      await expect.poll(await chainAt(pool)).toMatch(chain);
      await Promise.all([one.close(), other.close()]);
    });

    it('that follows an owner to another process, and ends at a lease or at several holders', async () => {
      await c.createLease('leased', 'order-1').tryAcquire({ ttl: 600_000 });
      await Promise.all([a.acquireReadLock('rates'), c.acquireReadLock('rates')]);
      await b.acquireLock('first', { owner: 'job-1' });
      await b.acquireLock('second', { owner: 'job-2' });
      await queued((wait) => c.acquireLock('leased', { owner: 'job-1', ...wait }));
      await queued((wait) => b.acquireWriteLock('rates', { owner: 'job-2', ...wait }));
      for (const name of ['first', 'second']) await queued((wait) => a.acquireLock(name, wait));

      await expect.poll(await chainAt('first')).toMatch(/B \(job-1\) \| C \(job-1\) waits for leased, held by a lease/);
      await expect.poll(await chainAt('second')).toMatch(/B \(job-2\) waits for rates, held by [AC] and 1 more/);
    });

    it('that ends at more holders than a node lists', async () => {
      await Promise.all(Array.from({ length: 1_200 }, () => c.acquireSemaphore('crowd', 1_200)));
      await queued((wait) => a.acquireSemaphore('crowd', 1_200, wait));

      await expect.poll(await chainAt('crowd')).toBe('A waits for crowd, held by C and at least 999 more');
    });
  });
});
