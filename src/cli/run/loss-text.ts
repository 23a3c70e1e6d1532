import { lossInTermsOfFlags } from '../../platform/index.ts';
import type { Held } from './lock-kind.ts';

/**
 * Why the command was killed, in terms of flags, as the end of a message. The watchdog begins to end the command before the
 * deadline, so the lock may not be lost yet.
 */
export function whyKilled({ holds }: Held): string {
  const hold = holds.find(({ loss }) => loss !== undefined) ?? holds[0];
  const text = hold?.explainLoss();
  return text === undefined ? '' : `: ${lossInTermsOfFlags(text)}`;
}
