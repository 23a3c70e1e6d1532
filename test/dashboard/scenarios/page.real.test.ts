import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { serveUi, uiHandler } from '../../../src/dashboard/index.ts';
import type { LockHandle, LockProvider } from '../../../src/index.ts';
import type { TestCluster } from '../../../src/testing/public.ts';
import { browserPath, isInView, openBrowser, openPage } from '../browser.ts';
import { closeAll, serve, startCluster } from '../site.ts';

afterAll(closeAll);

const token = 'correct+horse%20#battery';
const markup = '<img src=x onerror=alert(1)>';
const pod = 'billing_worker_7d9c5b6f4d_x2x9k_production_eu_west_1_cluster';
const awaited = Array.from({ length: 25 }, (_, at) => `queue/${String(at).padStart(2, '0')}`);

describe.skipIf(browserPath === undefined)(
  'the page in a browser (skipped if there is no Chromium on the PATH)',
  () => {
    let cluster: TestCluster;
    let browser: BrowserContext;
    let url: string;
    let ledger: LockHandle;
    let queuer: LockProvider;

    beforeAll(async () => {
      cluster = await startCluster();
      const client = cluster.client('billing-1');
      ledger = await client.acquireLock('ledger/eu', { metadata: markup });
      for (const name of [markup, 'invoice\u202e7811', 'order/1', 'order/2']) await client.acquireLock(name);
      cluster
        .client('billing-2')
        .acquireLock('ledger/eu')
        .then(
          (handle) => handle.release(),
          () => undefined,
        );
      await Promise.all(awaited.map((name) => client.acquireLock(name)));
      queuer = cluster.client(pod);
      for (const name of awaited) queuer.acquireLock(name).catch(() => undefined);
      url = await serve(uiHandler(cluster.node('a'), { operate: true, hosts: [] }));
      browser = await openBrowser();
    }, 60_000);

    it('searches, opens a lock and returns, by keyboard alone', async () => {
      const { page, problems } = await openPage(browser, url);
      await page.getByRole('link', { name: 'order/2' }).waitFor();

      await page.keyboard.press('/');
      await page.keyboard.type('ledger');
      await page.getByRole('link', { name: 'order/2' }).waitFor({ state: 'detached' });
      await page.keyboard.press('Tab');
      await page.keyboard.press('Enter');

      await page.getByRole('heading', { name: 'Held by billing-1' }).waitFor();
      expect(await page.locator('h1').last().textContent()).toBe('ledger/eu');
      expect(await page.locator('code').textContent()).toBe(markup);
      await page.keyboard.press('Escape');
      await page.getByRole('heading', { name: 'All locks' }).waitFor();
      expect(await page.locator(':focus').textContent()).toBe('ledger/eu');
      expect(await page.getByPlaceholder('Names that begin with').inputValue()).toBe('ledger');
      expect(problems).toEqual([]);
      await page.close();
    });

    it('shows names as text, and invisible characters as escapes', async () => {
      const { page, problems } = await openPage(browser, url);

      await page.getByRole('link', { name: markup }).waitFor();
      await page.getByRole('link', { name: 'invoice\\u{202e}7811' }).waitFor();

      expect(await page.locator('.held .metadata').textContent()).toBe(markup);
      expect(await page.locator('img').count()).toBe(1);
      expect(problems).toEqual([]);
      await page.close();
    });

    it('force-releases a lock after showing the affected clients', async () => {
      const { page, problems } = await openPage(browser, `${url}/#/lock/ledger%2Feu`);
      const lost = new Promise((resolve) => ledger.on('lost', resolve));

      await page.getByRole('button', { name: 'Release by force' }).click();
      const dialog = page.getByRole('dialog');
      const text = await dialog.textContent();
      await page.keyboard.type('ops');
      await page.keyboard.press('Tab');
      await page.keyboard.type('it hangs');
      await page.keyboard.press('Enter');

      expect(text).toContain('billing-1 loses ledger/eu');
      expect(text).toContain('Next in the queue is billing-2');
      expect(await lost).toMatchObject({ reason: 'forced', by: { actor: 'ops', reason: 'it hangs' } });
      await dialog.getByText('Released.').waitFor();
      expect(problems).toEqual([]);
      await page.close();
    });

    it('says that a request cannot be taken back, while the cluster has not answered it', async () => {
      const handle = await cluster.client('stuck').acquireLock('stuck');
      const lost = new Promise((resolve) => handle.on('lost', resolve));
      const { page } = await openPage(browser, `${url}/#/lock/stuck`);
      const dialog = page.getByRole('dialog');
      const answered = Promise.withResolvers<void>();
      await page.route('**/operate/*', (route) => answered.promise.then(() => route.continue()));
      await page.getByRole('button', { name: 'Release by force' }).click();
      await page.getByLabel('Your name').fill('ops');
      await page.getByLabel('Why?').fill('it hangs');

      await page.keyboard.press('Enter');

      await dialog.getByText('The request is sent, and cannot be taken back.').waitFor();
      expect(await dialog.getByRole('button', { disabled: false }).allTextContents()).toEqual(['Close']);
      await dialog.getByRole('button', { name: 'Close' }).click();
      answered.resolve();
      expect(await lost).toMatchObject({ reason: 'forced' });
      await page.close();
    });

    it('shows the failure of a request whose dialog was closed', async () => {
      const { page } = await openPage(browser, `${url}/#/lock/order%2F1`);
      const dialog = page.getByRole('dialog');
      const closed = Promise.withResolvers<void>();
      await page.route('**/operate/*', (route) => closed.promise.then(() => route.abort()));
      await page.getByRole('button', { name: 'Release by force' }).click();
      await page.getByLabel('Your name').fill('ops');
      await page.getByLabel('Why?').fill('it hangs');
      await page.keyboard.press('Enter');
      await dialog.getByRole('button', { name: 'Close' }).click();
      await dialog.waitFor({ state: 'detached' });

      closed.resolve();

      await dialog.getByText('No confirmation came.').waitFor();
      expect(await page.locator(':focus').textContent()).toBe('Close');
      await page.close();
    });

    it('shows the results with the search, also from the checkbox, and a name of 43 characters on one line', async () => {
      const name = `invoices/${'0123456789'.repeat(3)}/pdf`;
      await queuer.acquireLock(name);
      const { page } = await openPage(browser, url);
      await page.setViewportSize({ width: 1280, height: 900 });
      await page.getByText(/^10 of 2[56] locks with waiters\./).waitFor();
      await page.getByLabel('Only with waiters').focus();
      await page.evaluate('scrollTo(0, 0)');

      await page.keyboard.press('/');

      expect(await page.locator(':focus').getAttribute('type')).toBe('search');
      expect(await isInView(page.locator('.held .lock').nth(5))).toBe(true);
      expect((await page.getByRole('link', { name }).boundingBox())?.height).toBeLessThan(25);
      await page.close();
    });

    it('returns to its place in the list after a reload of a lock', async () => {
      const { page } = await openPage(browser, url);
      await page.getByText(/^10 of 2[56] locks with waiters\./).waitFor();
      const link = page.locator('.held').getByRole('link', { name: 'queue/24' });
      await link.click();
      await page.reload();
      await page.getByRole('heading', { name: 'Why it waits' }).waitFor();

      await page.goBack();

      await expect.poll(() => isInView(link)).toBe(true);
      await page.close();
    });

    it('says how many locks have waiters, and lists only those', async () => {
      const { page, problems } = await openPage(browser, url);
      const listed = page.locator('.held .lock');

      await page.getByText(/^10 of 2[56] locks with waiters\./).waitFor();
      await page.getByText(/10 of 2\d contended locks\./).waitFor();
      await page.getByRole('button', { name: 'Show all' }).click();

      await expect.poll(() => listed.filter({ hasNotText: 'ledger/eu' }).allTextContents()).toEqual(awaited);
      expect(await isInView(listed.first())).toBe(true);
      expect(await page.getByLabel('Only with waiters').isChecked()).toBe(true);
      expect(problems).toEqual([]);
      await page.close();
    });

    it('finds a lock that was lost and is free now, and shows the reason as text', async () => {
      await cluster.client('loser').acquireLock('gone');
      await cluster.node('a').forceRelease('gone', { actor: 'ops', reason: markup });
      const { page, problems } = await openPage(browser, url);

      await page.getByPlaceholder('Names that begin with').fill('gone');

      const row = await page.getByRole('table', { name: 'Lost locks' }).getByRole('row').last().textContent();
      expect(row).toContain('loser');
      expect(row).toContain(`"ops" released it by force: "${markup}"`);
      expect(problems).toEqual([]);
      await page.close();
    });

    it('cannot insert markup, because its content security policy forbids it', async () => {
      const { page } = await openPage(browser, url);

      await expect(page.evaluate("document.body.innerHTML = '<b>markup</b>'")).rejects.toThrow('TrustedHTML');
      await page.close();
    });

    it('keeps search and page in its address, and returns from a page that has become empty', async () => {
      const names = Array.from({ length: 111 }, (_, at) => `page/${String(at).padStart(3, '0')}`);
      const handles = await Promise.all(names.map((name) => cluster.node('a').acquireLock(name)));
      const { page } = await openPage(browser, url);
      const search = page.getByPlaceholder('Names that begin with');
      await search.fill('page/');
      const last = page.getByRole('link', { name: 'page/099' });
      await last.scrollIntoViewIfNeeded();
      await page.reload();
      await expect.poll(() => isInView(last)).toBe(true);

      await page.getByRole('button', { name: 'Next' }).click();
      await page.getByText('101 to 111').waitFor();
      expect(await page.locator(':focus').textContent()).toBe('All locks');
      await page.reload();
      await page.getByRole('link', { name: 'page/110' }).click();
      await page.getByRole('heading', { name: 'page/110' }).waitFor();
      await page.reload();
      await page.getByRole('link', { name: 'All locks' }).click();

      await page.getByText('101 to 111').waitFor();
      expect(await search.inputValue()).toBe('page/');
      await Promise.all(handles.slice(100).map((handle) => handle.release()));
      await page.getByText('1 to 100').waitFor();
      await Promise.all(handles.slice(0, 100).map((handle) => handle.release()));
      await page.close();
    });

    it('says what will happen to a lease, a sticky lock and a lock with a delay', async () => {
      await cluster.node('a').createLease('leased', 'order-1').tryAcquire({ ttl: 600_000 });
      await cluster.client('keeper').acquireLock('kept', { sticky: true });
      await cluster.client('payer').acquireLock('delayed', { lockDelay: 30_000 });
      const { page } = await openPage(browser, `${url}/#/?sessions=keeper`);
      const dialog = page.getByRole('dialog');

      await page.getByRole('row', { name: 'keeper' }).getByRole('button').click();
      await dialog.getByText('Sticky, and still locked afterwards: kept.').waitFor();
      await page.goto(`${url}/#/lock/leased`);
      await dialog.waitFor({ state: 'detached' });
      await page.getByRole('button', { name: 'Release by force' }).click();
      expect(await dialog.textContent()).toContain('The lease on leased');
      expect(await page.getByText('Ask to release').count()).toBe(0);
      await confirm(page);
      await page.getByText('ops ended a lease by force').waitFor();
      expect(await page.locator(':focus').textContent()).toBe('leased');
      await page.keyboard.press('Escape');
      await page.getByText('ops ended a lease on leased by force').waitFor();
      await page.goto(`${url}/#/lock/delayed`);
      await page.getByRole('button', { name: 'Release by force' }).click();

      expect(await dialog.textContent()).toContain('Nobody gets the lock until its delay of 30 s has passed.');
      await page.close();
    });

    it('leads from the page of a lock to the search with the key /', async () => {
      const { page } = await openPage(browser, `${url}/#/lock/order%2F1`);

      await page.keyboard.type('/order');

      expect(await page.locator(':focus').inputValue()).toBe('order');
      await page.close();
    });

    it('takes its secret out of the address, keeps it through a reload, and tells no other port', async () => {
      await using server = await serveUi(cluster.node('a'), { listen: '127.0.0.1:0', token });
      const seen: string[] = [];
      const other = await serve((request, response) => {
        seen.push(JSON.stringify([request.url, request.headers]));
        response.end();
      });
      const { page } = await openPage(browser, server.url);

      await page.getByRole('link', { name: 'order/2' }).waitFor();
      expect(page.url()).toBe(new URL('/', server.url).href);
      await page.reload();
      await page.getByRole('link', { name: 'order/2' }).waitFor();
      await page.evaluate(`location.href = ${JSON.stringify(other)}`);
      await page.waitForURL(`${other}/`);

      expect(seen[0]).not.toMatch(/horse|authorization|cookie|referer/);
      expect(await page.evaluate('localStorage.length')).toBe(0);
      await page.close();
    });

    it('says that its secret is missing, outdated or mistyped, and keeps the right one despite an old link', async () => {
      await using server = await serveUi(cluster.node('a'), { listen: '127.0.0.1:0', token });
      const bare = new URL('/', server.url).href;
      const { page } = await openPage(browser, bare);

      await page.getByRole('heading', { name: 'This page needs its secret.' }).waitFor();
      await page.goto(`${bare}#token=that-of-yesterday`);
      await page.getByRole('heading', { name: 'The secret in this link is outdated or incomplete.' }).waitFor();
      await page.getByText(/The new link is .*\.ui-token.*"holdfast ui".*--ui-token-file/).waitFor();
      await page.getByLabel('Secret').fill(`${token}x`);
      await page.keyboard.press('Enter');
      await page.getByRole('heading', { name: 'The secret that you entered is wrong.' }).waitFor();
      await page.getByLabel('Secret').fill(token);
      await page.keyboard.press('Enter');
      await page.getByRole('link', { name: 'order/2' }).waitFor();

      const old = await openPage(browser, `${bare}#token=that-of-yesterday`);

      await old.page.getByRole('link', { name: 'order/2' }).waitFor();
      expect(await page.evaluate('Object.values(localStorage)')).toEqual([token]);
      await old.page.close();
      await page.close();
    });

    it('fits on a phone, with long labels and metadata', async () => {
      await queuer.acquireLock('wide', { metadata: 'x'.repeat(85) });
      const { page } = await openPage(browser, url);
      await page.setViewportSize({ width: 360, height: 740 });
      const overflow = 'document.documentElement.scrollWidth - document.documentElement.clientWidth';

      await page.getByRole('link', { name: 'wide' }).waitFor();
      await page.getByRole('table', { name: 'Sessions' }).getByText(pod).waitFor();
      expect(await page.evaluate(overflow)).toBe(0);
      expect(await isInView(page.getByRole('heading', { name: 'Members', exact: true }))).toBe(true);
      await page.getByRole('link', { name: 'wide' }).click();
      await page.getByRole('heading', { name: pod }).waitFor();
      expect(await page.evaluate(overflow)).toBe(0);
      await page.close();
    });
  },
);

/** Fills in the open dialog by keyboard, confirms it, and closes it. */
async function confirm(page: Page): Promise<void> {
  for (const text of ['ops', 'a test']) {
    await page.keyboard.type(text);
    await page.keyboard.press(text === 'ops' ? 'Tab' : 'Enter');
  }
  await page.getByText('Released.').waitFor();
  await page.getByRole('button', { name: 'Close', exact: true }).press('Enter');
}
