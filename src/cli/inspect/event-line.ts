import type { ClusterEvent } from '../../gateway/index.ts';
import { shownTime } from '../output/times.ts';
import { visible } from '../output/visible.ts';
import type { SessionLabels } from './session-labels.ts';

/** An event as `holdfast watch` prints it. Its names and texts come from other clients. */
export function eventLine(event: ClusterEvent, labels: SessionLabels): string {
  labels.follow(event);
  const words = [`${event.index}.${event.place}`, shownTime(event.time), event.kind, ...wordsOf(event, labels)];
  return visible(words.join('  '));
}

/** Actor and reason as JSON strings, because they are free text and could otherwise break the columns. */
const byWords = (by: { readonly actor: string; readonly reason: string } | undefined): readonly string[] =>
  by === undefined ? [] : [`by ${JSON.stringify(by.actor)}`, `because ${JSON.stringify(by.reason)}`];

function wordsOf(event: ClusterEvent, labels: SessionLabels): readonly string[] {
  switch (event.kind) {
    case 'granted':
    case 'released':
    case 'orphaned':
      return [event.name, `token ${event.token}`, labels.textOf(event.session)];
    case 'lost': {
      const why = event.reason === undefined ? [] : [event.reason];
      return [event.name, `token ${event.token}`, labels.textOf(event.session), ...why, ...byWords(event.by)];
    }
    case 'revoke-requested':
      return [event.name, `token ${event.token}`, labels.textOf(event.session), ...byWords(event.by)];
    case 'converted':
      return [event.name, `mode ${event.mode}`, `token ${event.token}`, labels.textOf(event.session)];
    case 'proclaimed':
      return [event.name, `token ${event.token}`, labels.textOf(event.session), JSON.stringify(event.metadata)];
    case 'queued':
    case 'cancelled':
      return [event.name, labels.textOf(event.session)];
    case 'session-opened':
      return [`session ${event.session}`, event.label, event.node === null ? 'remote' : `at ${event.node}`];
    case 'session-ended':
      return [labels.textOf(event.session), event.end, ...byWords(event.by)];
    case 'membership':
      return event.members.map(({ id, address, voter }) => `${id}=${address}${voter ? '' : ' (learner)'}`);
    default:
      return event satisfies never;
  }
}
