import type { HoldfastClient } from '../../api/provider/index.ts';
import type { ClusterEvent, EventPosition } from '../../gateway/index.ts';
import { BoundedMap } from '../../platform/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { outputTaken, print, printJson } from '../output/output.ts';
import { shownTime } from '../output/times.ts';
import { visible } from '../output/visible.ts';
import { EventContext, type Explanation } from './event-context.ts';

export interface WatchFlags extends ClientFlags {
  readonly json?: boolean;
  readonly prefix?: string;
  readonly after?: EventPosition | number;
}

/** Prints one line for each event until the program is ended, its output is closed, or events are no longer stored. */
export async function watch({ json, prefix, after, ...flags }: WatchFlags): Promise<void> {
  await using client = await connectWith(flags);
  const labels = json !== true && process.stdout.isTTY ? await currentLabels(client) : undefined;
  const context = new EventContext(client);
  for await (const event of client.events({ prefix, after })) {
    if (event.kind === 'session-opened') labels?.set(event.session, event.label);
    if (json === true) printJson(event);
    else print(eventLine(event, labels, await context.explain(event)));
    // Wait for a slow reader, so that output does not accumulate in memory.
    if (!(await outputTaken())) return;
  }
}

/** Parses a position as it is printed, `INDEX.PLACE`, or a log index, which stands for the end of its entry. */
export function positionOf(text: string): EventPosition | number {
  const [, index, place] = /^(\d{1,15})(?:\.(\d{1,15}))?$/.exec(text) ?? [];
  if (index === undefined) {
    throw usageFailure(`--after: expected a position such as 1234.0, or a log index such as 1234, got "${text}"`);
  }
  return place === undefined ? Number(index) : { index: Number(index), place: Number(place) };
}

/** An event as `holdfast watch` prints it. Its names and texts come from other clients. */
export function eventLine(event: ClusterEvent, labels: Labels, explanation: Explanation = {}): string {
  const words = [
    `${event.index}.${event.place}`,
    shownTime(event.time),
    event.kind,
    ...wordsOf(event, labels, explanation),
  ];
  return visible(words.join('  '));
}

/** Actor and reason as JSON strings, because they are free text and could otherwise break the columns. */
const byWords = (by: { readonly actor: string; readonly reason: string } | undefined): readonly string[] =>
  by === undefined ? [] : [`by ${JSON.stringify(by.actor)}`, `because ${JSON.stringify(by.reason)}`];

function wordsOf(event: ClusterEvent, labels: Labels, { loss, claims }: Explanation): readonly string[] {
  switch (event.kind) {
    case 'granted':
    case 'released':
      return [event.name, `token ${event.token}`, event.session === 0 ? 'lease' : sessionText(event.session, labels)];
    case 'orphaned':
      return [event.name, `token ${event.token}`, sessionText(event.session, labels)];
    case 'lost': {
      const why = event.reason === undefined ? [] : [event.reason];
      const words = [
        event.name,
        `token ${event.token}`,
        sessionText(event.session, labels),
        ...why,
        ...byWords(event.by),
      ];
      if (loss === undefined) return words;
      const hasLabel = loss.label === '' || labels?.get(event.session) !== undefined;
      const hasCause = event.reason !== undefined || event.by !== undefined;
      return [...words, ...(hasLabel ? [] : [`holder ${JSON.stringify(loss.label)}`]), ...(hasCause ? [] : [loss.why])];
    }
    case 'revoke-requested':
      return [event.name, `token ${event.token}`, sessionText(event.session, labels), ...byWords(event.by)];
    case 'converted':
      return [event.name, `mode ${event.mode}`, `token ${event.token}`, sessionText(event.session, labels)];
    case 'proclaimed':
      return [
        event.name,
        `token ${event.token}`,
        sessionText(event.session, labels),
        claims ?? JSON.stringify(event.metadata),
      ];
    case 'queued':
    case 'cancelled':
      return [event.name, sessionText(event.session, labels)];
    case 'session-opened':
      return [`session ${event.session}`, event.label, event.node === null ? 'remote' : `at ${event.node}`];
    case 'session-ended':
      return [sessionText(event.session, labels), event.end, ...byWords(event.by)];
    case 'membership':
      return event.members.map(({ id, address, voter }) => `${id}=${address}${voter ? '' : ' (learner)'}`);
    default:
      return event satisfies never;
  }
}

const sessionText = (session: number, labels: Labels): string => labels?.get(session) || `session ${session}`;

/** The labels of sessions, to show a person who did something. Without them, sessions appear by number. */
type Labels = ReadonlyMap<number, string> | undefined;

const labelsMax = 120_000;

/** A client without the permission to see sessions starts with none. */
async function currentLabels(client: HoldfastClient): Promise<Map<number, string>> {
  const labels = new BoundedMap<number, string>(labelsMax);
  const list = await client.sessions({ consistency: 'local' }).catch(() => undefined);
  for (const { session, label } of list?.sessions ?? []) labels.set(session, label);
  return labels;
}
