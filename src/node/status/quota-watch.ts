import type { Position } from '../../../raft/index.ts';
import type { QuotaName, QuotaUsage } from '../../commands/index.ts';
import { quotaShortageOf } from '../../gateway/index.ts';
import type { Logger } from '../../platform/index.ts';
import { Memo } from '../memo.ts';
import type { RuntimeOptions } from '../options.ts';

/** Well below the share at which a warning begins, so that a usage around that share is logged once. */
const recoveredShare = 0.7;

/** Logs when a quota is almost full, when it is full, and when it has room again. */
export class QuotaWatch {
  readonly #logger: Logger;
  readonly #reported: Map<QuotaName, 'almost-full' | 'full'> = new Map();
  readonly #quotas: Memo<readonly QuotaUsage[], Position>;
  #checked: readonly QuotaUsage[] | undefined;

  constructor({ logger, checkMemo }: Pick<RuntimeOptions, 'logger' | 'checkMemo'>, read: () => readonly QuotaUsage[]) {
    this.#quotas = new Memo('quotas', read, checkMemo);
    this.#logger = logger;
  }

  /** Call it once per heartbeat interval, with the last entry that the lock table has. */
  check(applied: Position): void {
    const quotas = this.#quotas.get(applied);
    if (quotas === this.#checked) return;
    this.#checked = quotas;
    for (const usage of quotas) {
      const shortage = quotaShortageOf(usage);
      const reported = this.#reported.get(usage.quota);
      if (shortage === undefined) {
        if (reported !== undefined) this.#fell(usage);
      } else if (reported === undefined || (shortage.isFull && reported !== 'full')) {
        this.#reported.set(usage.quota, shortage.isFull ? 'full' : 'almost-full');
        this.#logger.warn({ ...usage }, `${shortage.message}; ${shortage.remedy}`);
      }
    }
  }

  #fell(usage: QuotaUsage): void {
    if (usage.used >= recoveredShare * usage.limit) this.#reported.set(usage.quota, 'almost-full');
    else {
      this.#reported.delete(usage.quota);
      this.#logger.info({ ...usage }, 'a quota has room again');
    }
  }
}
