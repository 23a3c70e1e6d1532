import { EventsLostError } from '../../errors.ts';
import type { EventsQuery, Query } from '../../gateway/index.ts';
import type { AsOf } from './views.ts';

/** Sends a query through a provider. */
type Ask = (query: Query) => Promise<{ readonly value: unknown } & AsOf>;

/** A linearizable query whose value is not used: only the `appliedIndex` of its answer matters. */
const whereTheLogEnds = { kind: 'verify', name: 'events', token: 1, consistency: 'linearizable' } as const;

/**
 * Reads events. Rejects with an `EventsLostError` if the log ends before the requested position. Such a position is
 * from another cluster, and the reader would miss all events until the log had reached it.
 */
export const askForEvents = async (ask: Ask, query: EventsQuery): Promise<unknown> => {
  const { value, appliedIndex } = await ask(query);
  const index = query.after?.index ?? 0;
  if (appliedIndex >= index) return value;
  // The answering node may only lag behind. A linearizable answer includes everything that was committed at the time of
  // the query, so it shows the true end of the log. Without a quorum the end is unknown, and the reader continues.
  const end = await ask(whereTheLogEnds).catch(() => undefined);
  if (end === undefined || end.appliedIndex >= index) return value;
  const text = `events after log index ${index} were asked for, but the log ends at ${end.appliedIndex}: the position is of another cluster`;
  throw new EventsLostError(`${text}. See what is held with list(), and begin anew`, {
    firstIndex: end.appliedIndex + 1,
  });
};
