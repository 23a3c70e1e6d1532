import type { Command, TableEvent } from '../../../src/commands/index.ts';
import type { Table } from '../../../src/table/index.ts';
import type { OverloadOracle } from './oracle.ts';

export const popularLock = 'popular';

const effects: readonly string[] = ['granted', 'leased', 'released', 'written'];

/** Tells the oracle what the lock table does, as the first node applies each entry. It sends no request. */
export class TableWatch {
  readonly #oracle: OverloadOracle;
  /** By session and sequence: the id of the call that has made the request. */
  readonly #calls = new Map<string, string>();
  #index = 0;
  #table: Table | undefined;

  constructor(oracle: OverloadOracle) {
    this.#oracle = oracle;
  }

  /** The first locks that have a holder or a waiter. */
  get locksInUse(): readonly string[] {
    const page = this.#table?.views.list({ prefix: '', limit: 10, after: undefined }, 0);
    return page?.map(({ name }) => `lock ${name}`) ?? [];
  }

  applied(index: number, commands: readonly Command[], events: readonly TableEvent[], table: Table): void {
    if (index <= this.#index) return;
    this.#index = index;
    this.#table = table;
    for (const command of commands) {
      const id = callOf(command);
      if (id !== undefined && 'sequence' in command) this.#calls.set(`${command.session} ${command.sequence}`, id);
    }
    for (const event of events) this.#onEvent(event);
  }

  #onEvent(event: TableEvent): void {
    if (event.kind === 'released') this.#oracle.released(event.token);
    if (event.kind === 'granted' && event.name === popularLock) this.#oracle.grantedPopular(event.token);
    if (event.kind !== 'answered') return;
    const { session, sequence, answer } = event;
    if (answer.kind === 'already-granted') this.#oracle.crossed(answer.token);
    const id = this.#calls.get(`${session} ${sequence}`);
    if (id !== undefined && effects.includes(answer.kind)) this.#oracle.tookEffect(id);
  }
}

/** The workload puts the id of each call into a name or an owner. */
function callOf(command: Command): string | undefined {
  const request = command.kind === 'guarded' ? command.request : command;
  if (request.kind === 'acquire' || request.kind === 'take-lease') return request.name;
  if (request.kind === 'acquire-all') return request.owner ?? request.parts[0]?.name;
  if (request.kind === 'extend-lease' && request.ttlMs > 0) return `extension of ${request.name}`;
  if (request.kind === 'release-lease') return `release of ${request.name}`;
  return request.kind === 'write' ? `write of ${request.register}` : undefined;
}
