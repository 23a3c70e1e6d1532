import { type Command, withoutGuard } from '../../commands/index.ts';
import type { RuntimeOptions } from '../options.ts';

/**
 * Whether the disk has too little free space. A node that cannot write its log stops. Before that, it refuses commands
 * that make the table grow; releases, expiries and all others continue.
 */
export function isDiskLow({ store, limits }: RuntimeOptions): boolean {
  const free = store.bytesFree();
  return free !== undefined && free < limits.diskFreeBytesMin;
}

/** Notices when the disk gets low and when it has space again, and logs each change once. */
export class DiskWatch {
  readonly #options: RuntimeOptions;
  #isLow = false;

  constructor(options: RuntimeOptions) {
    this.#options = options;
  }

  /** Call it once per heartbeat interval. */
  check(): void {
    const options = this.#options;
    const isLow = isDiskLow(options);
    if (isLow === this.#isLow) return;
    this.#isLow = isLow;
    const context = { freeBytes: options.store.bytesFree(), neededBytes: options.limits.diskFreeBytesMin };
    if (!isLow) return options.logger.info(context, 'the disk has room again');
    options.logger.warn(
      context,
      'the disk is almost full: no new locks and sessions through this node until it has room',
    );
  }
}

export function makesTableGrow(command: Command): boolean {
  const asked = withoutGuard(command);
  switch (asked.kind) {
    case 'acquire':
    case 'acquire-all':
    case 'steal':
    case 'limit':
    case 'publish':
    case 'take-lease':
    case 'open':
      return true;
    case 'write':
      return asked.value !== null;
    default:
      return false;
  }
}
