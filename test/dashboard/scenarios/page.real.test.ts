import type { BrowserContext } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { serveUi, uiHandler } from '../../../src/dashboard/index.ts';
import type { LockHandle } from '../../../src/index.ts';
import type { TestCluster } from '../../../src/testing/public.ts';
import { browserPath, openBrowser, openPage } from '../browser.ts';
import { closeAll, serve, startCluster } from '../site.ts';

afterAll(closeAll);

const markup = '<img src=x onerror=alert(1)>';

describe.skipIf(browserPath === undefined)(
  'the page in a browser (skipped if there is no Chromium on the PATH)',
  () => {
    let cluster: TestCluster;
    let browser: BrowserContext;
    let url: string;
    let ledger: LockHandle;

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
      url = await serve(uiHandler(cluster.node('a'), { operate: true }));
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

    it('reports when its server stops responding', async () => {
      const server = await serveUi(cluster.node('a'), { listen: '127.0.0.1:0' });
      const { page } = await openPage(browser, server.url);
      await page.getByRole('heading', { name: '3 of 3 members' }).waitFor();

      await server.close();

      await page.getByRole('heading', { name: 'The server of this page does not answer.' }).waitFor();
      await page.getByText('Everything below is as of').waitFor();
      await page.close();
    });

    it('fits on a phone', async () => {
      const { page } = await openPage(browser, url);
      await page.setViewportSize({ width: 360, height: 740 });
      await page.getByRole('link', { name: markup }).waitFor();

      const { scroll, client } = (await page.evaluate(
        '({ scroll: document.documentElement.scrollWidth, client: document.documentElement.clientWidth })',
      )) as { scroll: number; client: number };

      expect(scroll).toBe(client);
      await page.close();
    });
  },
);
