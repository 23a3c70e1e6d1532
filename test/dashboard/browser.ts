import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type BrowserContext, chromium, type Locator, type Page } from 'playwright-core';
import { temporaryDirectory } from '../support/directory.ts';
import { closeAtEnd } from './site.ts';

const names = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

/** The path of Chromium or Chrome; undefined if none is installed. */
export const browserPath: string | undefined = (process.env['PATH'] ?? '')
  .split(delimiter)
  .flatMap((folder) => names.map((name) => join(folder, name)))
  .find(isProgram);

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Without these, Chromium connects to servers of its own. */
const quiet = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-breakpad',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost',
];

/** A browser with a new profile, which is closed after the tests of the file. */
export async function openBrowser(): Promise<BrowserContext> {
  const folder = temporaryDirectory({ removedBy: closeAtEnd }).path;
  const options = {
    headless: true,
    args: quiet,
    ...(browserPath === undefined ? {} : { executablePath: browserPath }),
  };
  const browser = await chromium.launchPersistentContext(folder, options);
  closeAtEnd(() => browser.close());
  return browser;
}

/** Opens a page, and collects its problems: errors, and violations of its security policy. */
export async function openPage(browser: BrowserContext, url: string): Promise<{ page: Page; problems: string[] }> {
  const page = await browser.newPage();
  const problems: string[] = [];
  page.on('console', (message) => {
    if (message.type() === 'error' || message.type() === 'warning') problems.push(message.text());
  });
  page.on('pageerror', (error) => problems.push(error.message));
  await page.goto(url);
  return { page, problems };
}

/** Whether an element is displayed, and lies within the part of the page that is scrolled to. */
export async function isInView(locator: Locator): Promise<boolean> {
  const box = await locator.boundingBox();
  return box !== null && box.y >= 0 && box.y + box.height <= (locator.page().viewportSize()?.height ?? 0);
}
