import type { Entry, EntryKind, Message } from '../../../raft/index.ts';
import { Codec, type Content, cell, checked, nullable, record, union } from '../../commands/codec.ts';
import { field } from '../../commands/index.ts';
import type { Value } from '../transport.ts';
import { bytes, count, type Decoded, flag, reading, refuse, text, tuples } from './message-fields.ts';

/** Encodes a Raft message as `[kind, from, to, term, ...fields]`. */
export const messageToValue = (message: Message): Value => messages.cells(message);

/**
 * Validates a message as far as possible without other knowledge. Counters are safe integers, 0 or greater. Entries are
 * contiguous from `prevIndex + 1`, and their terms neither fall nor exceed the message's term. The Raft core checks the
 * rest.
 */
export const valueToMessage = (value: Value): Decoded<Message> => reading(() => messages.parse(value, 'the message'));

/** A member id is `<node id>@<incarnation>`. The handshake limits both parts. */
const member = text(512, 1);
const entriesMax = 65_536;

const envelope = { from: member, to: member, term: count };
const candidacy = { ...envelope, lastIndex: count, lastTerm: count, configIndex: count };

/** By their codes. */
const entryKinds: readonly EntryKind[] = ['noop', 'configuration', 'commands'];

const entryKind = cell<EntryKind>(
  (code, what) => entryKinds[count(code, what)] ?? refuse(`entry: kind ${code} is not known`),
  (kind) => entryKinds.indexOf(kind),
);

const entry = record<Entry>({ index: count, term: count, kind: entryKind, payload: bytes, chain: count });

type Append = Content<Message, 'append'>;

const append = record<Append>({
  ...envelope,
  request: count,
  prevIndex: count,
  prevTerm: count,
  commit: count,
  entries: tuples(entry, entriesMax),
});

type Reply = Content<Message, 'append-reply'>;

const acceptance = record<Reply & { readonly accepted: true }>({
  ...envelope,
  accepted: field.oneOf(true),
  request: count,
  match: count,
});

const rejection = record<Reply & { readonly accepted: false }>({
  ...envelope,
  accepted: field.oneOf(false),
  request: count,
  prevIndex: count,
  hintIndex: count,
  hintTerm: count,
  lastIndex: count,
});

const envelopeWidth = Object.keys(envelope).length;

/** The cell after the envelope decides between the two formats. */
const reply = new Codec<Reply>(
  (from, what) => (from.cells[from.at + envelopeWidth] === true ? acceptance : rejection).read(from, what),
  (value, into) => (value.accepted ? acceptance.write(value, into) : rejection.write(value, into)),
);

const messages = union<Message>({
  'pre-vote': [0, candidacy],
  'pre-vote-reply': [1, { ...envelope, granted: flag }],
  vote: [2, { ...candidacy, transfer: flag }],
  'vote-reply': [3, { ...envelope, granted: flag }],
  append: [4, checked(append, faultOfAppend)],
  'append-reply': [5, reply],
  heartbeat: [6, { ...envelope, commit: count, round: count }],
  'heartbeat-reply': [7, { ...envelope, round: count }],
  'timeout-now': [8, envelope],
  'read-request': [9, { ...envelope, read: count }],
  'read-reply': [10, { ...envelope, read: count, index: nullable(count) }],
});

function faultOfAppend({ term: leaderTerm, prevIndex, prevTerm, entries }: Append): string | undefined {
  if (prevIndex === 0 && prevTerm !== 0) return `append: nothing at index 0 has term ${prevTerm}`;
  let index = prevIndex;
  let term = prevTerm;
  for (const entry of entries) {
    if (entry.index !== index + 1) return `append: entry ${entry.index} follows ${index}`;
    if (entry.term < term) return `append: term ${entry.term} of entry ${entry.index} follows term ${term}`;
    index = entry.index;
    term = entry.term;
  }
  return term > leaderTerm ? `append: an entry of term ${term} from a leader of term ${leaderTerm}` : undefined;
}
