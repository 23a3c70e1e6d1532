import {
  type Core,
  type CoreStatus,
  type Effects,
  type MemberId,
  type Message,
  type ReadAnswer,
  roundsBefore,
} from '../../raft/index.ts';
import { linkName } from './links.ts';
import type { Mutant } from './mutant.ts';

/** Sends the messages that `isEarly` selects before their data is durable. */
const sendEarly =
  (isEarly: (message: Message) => boolean) =>
  (effects: Effects): Effects => {
    const { persist } = effects;
    if (persist === undefined) return effects;
    return {
      ...effects,
      send: [...effects.send, ...persist.thenSend.filter(isEarly)],
      persist: { ...persist, thenSend: persist.thenSend.filter((message) => !isEarly(message)) },
    };
  };

/** The leader reports entries as committed if only `quorum` of the voters have them, whatever their term. */
const commitWith =
  (quorum: (voters: number) => number) =>
  (effects: Effects, core: Core): Effects => {
    const { status } = core;
    if (status.role !== 'leader') return effects;
    const matches = status.configuration.voters.map(({ id }) => matchOf(status, id)).sort((a, b) => b - a);
    const commit = Math.max(status.commitIndex, matches[quorum(matches.length) - 1] ?? 0);
    const send = effects.send.map((message): Message => {
      if (message.kind === 'append') return { ...message, commit };
      if (message.kind !== 'heartbeat') return message;
      return { ...message, commit: Math.min(commit, matchOf(status, message.to)) };
    });
    return { ...effects, send };
  };

const matchOf = (status: CoreStatus, id: MemberId): number =>
  id === status.self ? status.durableIndex : (status.progress.find((peer) => peer.id === id)?.match ?? 0);

const majority = (voters: number): number => Math.floor(voters / 2) + 1;

/** The leader answers reads from its own commit index, without checking that it still leads. */
function readWithoutQuorum(): Mutant {
  const answers = new Map<Core, ReadAnswer[]>();
  return {
    name: 'a read is answered without asking a quorum',
    input: (input, core) => {
      const { role, commitIndex, term, leads, configuration } = core.status;
      // A single node sends no heartbeats, which this mutant needs.
      if (input.kind !== 'read' || role !== 'leader' || !leads || configuration.voters.length < 2) return input;
      const answer: ReadAnswer = { id: input.id, kind: 'confirmed', index: commitIndex, term };
      answers.set(core, [...(answers.get(core) ?? []), answer]);
      return { kind: 'tick' };
    },
    effects: (effects, core) => {
      const reads = [...effects.reads, ...(answers.get(core) ?? [])];
      answers.delete(core);
      return { ...effects, reads };
    },
  };
}

/**
 * A member answers a request of an earlier term with the number that the request would have in the present one. So it is if
 * each term counts from 1, and replies repeat what they were asked.
 */
function repeatOldNumbers(kind: 'heartbeat' | 'append'): Mutant {
  const numbers = new Map<string, number>();
  const withOldNumber = (reply: Message): Message => {
    const number = numbers.get(linkName(reply.to, reply.from));
    if (number === undefined || reply.kind !== `${kind}-reply`) return reply;
    if (reply.kind === 'heartbeat-reply' && reply.round === 0)
      return { ...reply, round: roundsBefore(reply.term) + number };
    return reply.kind === 'append-reply' && !reply.accepted && reply.request === 0
      ? { ...reply, request: number }
      : reply;
  };
  return {
    name: `a reply repeats the number of ${kind === 'append' ? 'an' : 'a'} ${kind} of an earlier term`,
    input: (input, core) => {
      if (input.kind !== 'message' || input.message.kind !== kind || input.message.term >= core.term) return input;
      const { message } = input;
      const number = message.kind === 'append' ? message.request : message.round - roundsBefore(message.term);
      if (number > 0) numbers.set(linkName(message.from, message.to), number);
      return input;
    },
    effects: (effects) => ({ ...effects, send: effects.send.map(withOldNumber) }),
  };
}

export interface PlantedBug {
  /** Creates a new mutant for each run, because it may have state. */
  readonly mutant: () => Mutant;
  /** Rules that check internal state. The bug must also be found without them. */
  readonly internalRules: readonly string[];
  /** A seed that finds the bug. If it no longer does, the other seeds are tried. */
  readonly seed: number;
}

/** The bugs that the simulator must find. */
export const plantedBugs: readonly PlantedBug[] = [
  {
    mutant: () => ({
      name: 'a vote is sent before it is durable',
      effects: sendEarly(({ kind }) => kind === 'vote' || kind === 'vote-reply'),
    }),
    internalRules: ['I16'],
    seed: 6,
  },
  {
    mutant: () => ({
      name: 'an append is acknowledged before it is durable',
      effects: sendEarly(({ kind }) => kind === 'append-reply'),
    }),
    internalRules: ['I16', 'I6'],
    seed: 10,
  },
  {
    mutant: () => ({
      name: 'a vote is forgotten at a restart',
      restored: (restored) => ({ ...restored, hardState: { ...restored.hardState, votedFor: undefined } }),
    }),
    internalRules: [],
    seed: 13,
  },
  {
    mutant: () => ({
      name: 'a vote of an older term is counted',
      input: (input, core) => {
        if (input.kind !== 'message' || input.message.kind !== 'vote-reply') return input;
        return { kind: 'message', message: { ...input.message, term: core.status.term } };
      },
    }),
    internalRules: [],
    seed: 88,
  },
  {
    mutant: () => ({ name: 'an entry of an older term is committed by counting', effects: commitWith(majority) }),
    internalRules: [],
    seed: 2,
  },
  {
    mutant: () => ({ name: 'a quorum is one too small', effects: commitWith((voters) => majority(voters) - 1) }),
    internalRules: [],
    seed: 1,
  },
  { mutant: readWithoutQuorum, internalRules: [], seed: 213 },
  {
    mutant: () => ({
      name: 'a read misses what a follower has committed',
      input: (input) => (input.kind === 'read' ? { ...input, leadershipOnly: true } : input),
    }),
    internalRules: [],
    seed: 1,
  },
  { mutant: () => repeatOldNumbers('heartbeat'), internalRules: ['I24'], seed: 1 },
  { mutant: () => repeatOldNumbers('append'), internalRules: ['I24'], seed: 250 },
];
