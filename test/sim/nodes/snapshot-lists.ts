import { decodeLocks } from '../../../src/api/queries/views.ts';
import { levelHold, listMax } from '../../../src/commands/index.ts';
import type { Consistency } from '../../../src/gateway/index.ts';
import type { Runtime } from '../../../src/node/index.ts';
import type { Clock } from '../../../src/platform/index.ts';
import type { Table } from '../../../src/table/index.ts';
import type { NodeObserver } from './node-observer.ts';

export const snapshotListEvent = 'lists that are open while a snapshot is installed';

interface SnapshotListDeps {
  readonly observer: NodeObserver;
  readonly runtime: Runtime;
  readonly clock: Clock;
  count(event: string): void;
  /** `fault` says what is wrong with a list. */
  violated(fault: string): void;
}

/** Lists all locks of a node whenever it is about to load a snapshot, and compares the answer with the table of that moment. */
export function listBesideSnapshots({ observer, runtime, clock, count, violated }: SnapshotListDeps): void {
  const { wrote, applied, installed } = observer;
  let current: Table | undefined;
  let installs = 0;
  const list = (consistency: Consistency): void => {
    const installsBefore = installs;
    runtime.query({ kind: 'list', prefix: '', limit: listMax, after: undefined, consistency }, (outcome) => {
      if (!outcome.ok || current === undefined || outcome.appliedIndex !== observer.appliedIndex) return;
      if (installs > installsBefore) count(snapshotListEvent);
      const names = decodeLocks(outcome.value).map(({ name }) => name);
      if (!isWhole(names, current)) violated(`a list at index ${outcome.appliedIndex} has the locks ${names.join()}`);
    });
  };
  observer.wrote = (write) => {
    wrote.call(observer, write);
    if (write.install === undefined) return;
    clock.soon(() => {
      list('local');
      list('linearizable');
    });
  };
  observer.applied = (entry, events, table, losses) => {
    applied.call(observer, entry, events, table, losses);
    current = table;
  };
  observer.installed = (head, table) => {
    installed.call(observer, head, table);
    current = table;
    installs += 1;
  };
}

/** Whether these are all names of the table, in order. It does not use the table's own order. */
function isWhole(names: readonly string[], { views }: Table): boolean {
  const hidden = views.inspect(levelHold.name)?.holders.length === 0 ? 1 : 0;
  const isInPlace = (name: string, at: number): boolean =>
    name > (names[at - 1] ?? '') && views.inspect(name) !== undefined;
  return names.length + hidden === views.counts().locks && names.every(isInPlace);
}
