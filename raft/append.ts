import { violation } from './invariant.ts';
import { type Append, commitNotice, durableNotice } from './message.ts';
import type { RaftState } from './raft-state.ts';
import type { Entry, LogIndex } from './types.ts';

/**
 * The follower's side of log replication: appends new entries, truncates conflicting ones and replies (paper, 5.3).
 * Returns whether this log agrees with the leader's up to the end of the message.
 */
export function receiveAppend(state: RaftState, append: Append): boolean {
  checkShape(append);
  const { log } = state;
  const { prevIndex, prevTerm, entries } = append;
  // Every later leader has all entries that are committed here, so the log cannot differ at or below the commit index.
  const agrees = prevIndex <= state.commit ? committedAgrees(state, append) : log.agreesAt(prevIndex, prevTerm);
  const needsReply = append.request !== commitNotice && append.request !== durableNotice;
  if (!agrees) {
    if (needsReply) reject(state, append);
    return false;
  }
  for (const entry of entries) take(state, entry);
  const verified = prevIndex + entries.length;
  const commit = Math.min(append.commit, verified);
  if (commit > state.commit) state.commitTo(commit);
  if (!needsReply) return true;
  const match = Math.max(verified, state.commit);
  const { self, term } = state;
  state.post(
    { kind: 'append-reply', from: self, to: append.from, term, accepted: true, request: append.request, match },
    match,
  );
  return true;
}

/** Entries of one message are contiguous and their terms never fall. A leader that breaks this must not be followed. */
function checkShape(append: Append): void {
  let index = append.prevIndex;
  let term = append.prevTerm;
  for (const entry of append.entries) {
    if (entry.index !== index + 1) violation(`entry ${entry.index} follows ${index} in an append of ${append.from}`);
    if (entry.term < term || entry.term > append.term) {
      violation(`entry ${entry.index} of term ${entry.term} follows term ${term} in an append of term ${append.term}`);
    }
    index = entry.index;
    term = entry.term;
  }
}

function committedAgrees(state: RaftState, append: Append): true {
  const held = state.log.termAt(append.prevIndex);
  if (held !== undefined && held !== append.prevTerm) {
    violation(
      `entry ${append.prevIndex} is committed in term ${held}, ${append.from} leads with one of ${append.prevTerm}`,
    );
  }
  return true;
}

/**
 * Appends one entry. An entry that the log already holds stays: truncating at it would let a delayed append remove
 * acknowledged entries.
 */
function take(state: RaftState, entry: Entry): void {
  const { log } = state;
  if (entry.index <= log.base.index) return;
  const held = log.at(entry.index);
  if (held !== undefined && held.term === entry.term) {
    if (held.chain !== entry.chain) violation(`two logs differ at (${entry.index}, ${entry.term})`);
    return;
  }
  if (held !== undefined) state.truncateFrom(entry.index);
  state.extend(entry);
}

/** Refuses the append and names the last position where the logs may agree. This skips a whole term at a time. */
function reject(state: RaftState, append: Append): void {
  const { self, term, log } = state;
  const { request, prevIndex } = append;
  const hint: LogIndex = Math.max(state.commit, log.lastAtMost(Math.min(prevIndex, log.last.index), append.prevTerm));
  state.post({
    kind: 'append-reply',
    from: self,
    to: append.from,
    term,
    accepted: false,
    request,
    prevIndex,
    hintIndex: hint,
    hintTerm: log.termAt(hint) ?? violation(`no term at ${hint}, the log begins at ${log.base.index}`),
    lastIndex: log.last.index,
  });
}
