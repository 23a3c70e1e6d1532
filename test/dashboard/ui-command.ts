import { readFileSync } from 'node:fs';
import type { Cli } from '../support/cli.ts';
import { until } from '../support/waiting.ts';

/** The path that a `holdfast ui` without a terminal prints. */
export const linkFileOf = (ui: Cli): Promise<string> =>
  until('the path of the link', () => /its link is in (.+)/.exec(ui.out.join('\n'))?.[1]);

/** The address of its page, with the secret. */
export const linkOf = async (ui: Cli): Promise<string> => readFileSync(await linkFileOf(ui), 'utf8').trim();
