import type { RequestListener } from 'node:http';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { uiHandler } from '../../../src/dashboard/index.ts';
import { Cli } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { isPosix } from '../../systems.ts';
import { browserPath, isInView, openBrowser, openPage } from '../browser.ts';
import { closeAll, serve, startCluster } from '../site.ts';
import { linkOf } from '../ui-command.ts';

afterAll(closeAll);

/** The time of the page stands still unless a test moves it, so what it waits for needs no further time. */
let browser: BrowserContext;
let handler: RequestListener;

const green = (page: Page): Promise<void> => page.locator('.health.good').waitFor();
const heading = (page: Page, name: string): Promise<void> => page.getByRole('heading', { name }).waitFor();
const silent = 'The server of this page does not answer';

/** In two steps, so that a probe of the server begins and does not reach its time limit. */
async function twoSeconds(page: Page): Promise<void> {
  await page.clock.fastForward(1_000);
  await page.clock.fastForward(1_000);
}

/** Lets time pass for the page until it shows `text`, for what a real cluster takes its own time to do. */
const eventually = (page: Page, text: string): Promise<boolean> =>
  until(text, async () => {
    await page.clock.runFor(200);
    return (await page.locator('.top').textContent())?.includes(text) === true;
  });

/** A page that has all its answers, and the place where a test decides what happens to further requests. */
async function openBehindGate(): Promise<{ page: Page; gate: { answer: RequestListener } }> {
  const gate = { answer: handler };
  const { page } = await openPage(browser, await serve((request, response) => gate.answer(request, response)));
  await green(page);
  await page
    .getByText('No session is open.')
    .or(page.getByRole('table', { name: 'Sessions' }))
    .waitFor();
  return { page, gate };
}

/** Keeps requests unanswered. `release` answers them. */
function holding(): { hold: RequestListener; questions: string[]; release: () => void } {
  const [held, questions]: [(() => void)[], string[]] = [[], []];
  const hold: RequestListener = (request, response) => {
    if (request.url?.includes('/api/') === true) questions.push(request.url);
    held.push(() => handler(request, response));
  };
  const release = (): void => {
    for (const answer of held.splice(0)) answer();
  };
  return { hold, questions, release };
}

describe.skipIf(browserPath === undefined)(
  'the page in an outage (skipped if there is no Chromium on the PATH)',
  () => {
    beforeAll(async () => {
      handler = uiHandler((await startCluster(1)).node('a'), { hosts: [] });
      browser = await openBrowser();
      await browser.clock.install();
      await browser.clock.pauseAt(Date.now() + 3_600_000);
    }, 60_000);

    it('is not green 5 s after its server was blocked, asks one question at a time, and is back with it', async () => {
      const { page, gate } = await openBehindGate();
      const { hold, questions, release } = holding();
      gate.answer = hold;

      await page.clock.runFor(5_000);
      await heading(page, silent);
      await page.getByText(/Everything below is as of .*, [45] s ago/).waitFor();
      await page.clock.runFor(9_000);
      await until('the question', () => questions.length > 0);
      expect(questions).toHaveLength(1);

      gate.answer = handler;
      release();
      await green(page);
      await page.close();
    });

    it('marks its data as old wherever it is scrolled to, also if only one list fails', async () => {
      const { page, gate } = await openBehindGate();
      await page.setViewportSize({ width: 390, height: 300 });
      await page.getByRole('heading', { name: 'Sessions' }).scrollIntoViewIfNeeded();
      const mark = page.getByText(/^Old data, as of/);
      const { hold, release } = holding();
      gate.answer = hold;

      await page.clock.runFor(5_000);

      await mark.waitFor();
      expect([await isInView(mark), await isInView(page.locator('.health'))]).toEqual([true, false]);
      await page.locator('.locks').getByText('This is as of').waitFor();
      gate.answer = handler;
      release();
      await mark.waitFor({ state: 'hidden' });

      gate.answer = (request, response) =>
        request.url?.startsWith('/api/locks') === true ? response.writeHead(502).end() : handler(request, response);
      await page.clock.fastForward(2_000);

      await page.locator('.locks').getByText('(status 502)').waitFor();
      expect([await isInView(mark), await page.locator('.health.good').count()]).toEqual([true, 1]);
      await page.close();
    });

    it('notices at once that its server has died, also after a slow answer and an hour without input', async () => {
      const { page, gate } = await openBehindGate();
      const { hold, release } = holding();
      await page.clock.fastForward(3_600_000);
      await green(page);
      gate.answer = hold;
      await page.clock.runFor(8_000);
      gate.answer = handler;
      release();
      await green(page);

      gate.answer = (request) => request.socket.destroy();
      await page.clock.runFor(5_000);
      await heading(page, silent);

      gate.answer = handler;
      await page.clock.fastForward(2_500);
      await page.clock.fastForward(2_500);
      await green(page);
      await page.close();
    });

    it('asks again if a question was lost in an outage', async () => {
      const { page, gate } = await openBehindGate();
      const { hold, questions } = holding();
      gate.answer = hold;
      await page.clock.fastForward(2_000);
      await until('the question', () => questions.length > 0);

      gate.answer = (request) => request.socket.destroy();
      await Promise.all([page.waitForEvent('requestfailed'), page.clock.fastForward(4_000)]);

      gate.answer = handler;
      const [answer] = await Promise.all([page.waitForResponse(/api\/overview/), twoSeconds(page)]);

      expect(answer.status()).toBe(200);
      await green(page);
      await page.close();
    });

    it('asks a slow server nothing else until it has answered', async () => {
      const { page, gate } = await openBehindGate();
      const { hold, questions, release } = holding();
      gate.answer = (request, response) => (request.method === 'HEAD' ? handler : hold)(request, response);
      await page.clock.fastForward(2_000);
      await until('the question', () => questions.length > 0);

      await Promise.all([page.waitForResponse(/icon/), page.clock.fastForward(4_000)]);
      await Promise.all([page.waitForResponse(/icon/), twoSeconds(page)]);

      expect(questions).toHaveLength(1);
      gate.answer = handler;
      release();
      await green(page);
      await page.close();
    });

    it.each<readonly [string, RequestListener]>([
      ['status 401', (_, response) => response.writeHead(401).end('{"error":{"code":"expired"}}')],
      ['a redirect', (_, response) => response.writeHead(302, { location: 'http://localhost/login' }).end()],
      ['its own page', (_, response) => response.end('<form></form>')],
    ])('says that the login has expired if that answers with %s', async (_how, login) => {
      const { page, gate } = await openBehindGate();

      gate.answer = login;
      await page.clock.fastForward(2_000);

      await heading(page, 'Your login has expired. Reload the page to log in again.');
      expect(await page.locator('.top').textContent()).not.toContain('doctor');
      await page.close();
    });

    it.runIf(isPosix)(
      'of holdfast ui follows a pause of its process, and the loss and return of the majority',
      async () => {
        await using cluster = await ProcessCluster.start(['a', 'b', 'c']);
        await using client = await cluster.connect();
        await client.acquireLock('ledger', { sticky: true });
        await using ui = new Cli(['ui', '--listen', '127.0.0.1:0', '--endpoints', cluster.addressOf('a')]);
        const { page } = await openPage(browser, await linkOf(ui));
        await eventually(page, '3 of 3 members');

        ui.signal('SIGSTOP');
        await page.clock.runFor(45_000);
        await heading(page, silent);
        ui.signal('SIGCONT');
        await eventually(page, '3 of 3 members');

        await Promise.all([cluster.node('a').kill(), cluster.node('b').kill()]);
        await eventually(page, 'Seen from node c.');
        await page.getByText(/^Old data.*this node knows no leader/).waitFor();
        await page.reload();
        await page.getByRole('link', { name: 'ledger' }).waitFor();

        cluster.start('a');
        await eventually(page, '2 of 3 members');
        await page.close();
      },
    );
  },
);
