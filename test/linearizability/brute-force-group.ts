import { type Mode, type Operation, only, type Part } from './history.ts';
import { grantsOf } from './requests.ts';

/**
 * A simple second implementation of the rules for several locks, to test the checker. It tries every order of all
 * events, so it is only for a few operations. It supports exclusive and reader-writer locks, and sessions that never
 * end.
 */
export function isGroupLinearizable(operations: readonly Operation[], isShared: (name: string) => boolean): boolean {
  const possible = operations.flatMap((operation) => possibleOf(operation, { isShared, tokens: tokensIn(operations) }));
  return extend(possible, { held: [], highest: 0 });
}

interface Held {
  readonly name: string;
  readonly client: string;
  readonly token: number;
  readonly mode: Mode;
  /** Its client never received the grant. The library releases it at any time. */
  readonly isLoose: boolean;
}

interface PossibleState {
  readonly held: readonly Held[];
  readonly highest: number;
}

interface Possible {
  readonly from: bigint;
  /** Undefined if the event need not have happened. */
  readonly until: bigint | undefined;
  /** All possible states after the event. */
  readonly apply: (state: PossibleState) => readonly PossibleState[];
}

function extend(left: readonly Possible[], state: PossibleState): boolean {
  if (left.every(({ until }) => until === undefined)) return true;
  for (const event of left) {
    if (left.some(({ until }) => until !== undefined && until < event.from)) continue;
    const others = left.filter((each) => each !== event);
    for (const next of event.apply(state)) if (extend(others, next)) return true;
  }
  return false;
}

interface Frame {
  readonly isShared: (name: string) => boolean;
  readonly tokens: readonly number[];
}

/** All tokens in the history, and those of the first part of a request whose second part has them. */
function tokensIn(operations: readonly Operation[]): readonly number[] {
  const named = new Set(grantsOf(operations).map(({ token }) => token));
  for (const { call } of only(operations, 'release', 'upgrade', 'downgrade')) named.add(call.token);
  for (const { outcome } of only(operations, 'holder')) {
    if (outcome.kind === 'ok') for (const { token } of outcome.result.holders) named.add(token);
  }
  return [...named].flatMap((token) => [token, token - 1]);
}

/** The tokens that a grant without an answer may have got. A fraction stands for one that no client has seen. */
const tokensAfter = ({ highest }: PossibleState, { tokens }: Frame): readonly number[] => [highest + 0.01, ...tokens];

const flags = { isLoose: false };

function possibleOf(operation: Operation, frame: Frame): readonly Possible[] {
  const { invokedAt: from, outcome } = operation;
  const until = outcome.kind === 'ok' ? outcome.at : undefined;
  // A client that received an answer about a hold knows that it has the hold.
  const heard = outcome.kind === 'ok' ? flags : {};
  const one = (apply: Possible['apply']): readonly Possible[] => [{ from, until, apply }];
  switch (operation.f) {
    case 'tryAcquireAll': {
      const { parts, client } = operation.call;
      if (operation.outcome.kind !== 'ok') {
        const drops = parts.map((): Possible => ({ from, until: undefined, apply: dropped }));
        const apply = (state: PossibleState): readonly PossibleState[] =>
          tokensAfter(state, frame).flatMap((token) => grant(state, { parts, client, token, isLoose: true }, frame));
        return [{ from, until, apply }, ...drops];
      }
      const { result } = operation.outcome;
      if (result.granted) return one((state) => grant(state, { parts, client, token: result.token, ...flags }, frame));
      return one((state) => (parts.every((part) => isFree(state, part, frame)) ? [] : [state]));
    }
    case 'release':
      return one((state) => changed(state, operation.call, () => []));
    case 'downgrade': {
      const { to } = operation.call;
      return one((state) =>
        changed(state, operation.call, (hold) =>
          hold.mode === 'w' || (hold.mode === 'u' && to === 'r') ? [{ ...hold, mode: to, ...heard }] : undefined,
        ),
      );
    }
    case 'upgrade': {
      const isAlone = ({ held }: PossibleState): boolean =>
        held.filter(({ name }) => name === operation.call.name).length === 1;
      const to = (state: PossibleState, token: number): readonly PossibleState[] => {
        if (!isAlone(state) || token <= state.highest) return [];
        const next = changed(state, operation.call, (hold) =>
          hold.mode === 'u' ? [{ ...hold, mode: 'w', token, ...heard }] : undefined,
        );
        return next.map((each) => ({ ...each, highest: token }));
      };
      if (operation.outcome.kind !== 'ok')
        return one((state) => tokensAfter(state, frame).flatMap((token) => to(state, token)));
      const { result } = operation.outcome;
      if (result.granted) return one((state) => to(state, result.token));
      return one((state) => (isAlone(state) ? [] : changed(state, operation.call, (hold) => [hold])));
    }
    case 'holder': {
      if (operation.outcome.kind !== 'ok') return [];
      const shown = operation.outcome.result.holders
        .map(({ client, token, mode }) => `${client} ${token} ${mode}`)
        .sort();
      return one((state) => {
        const held = state.held.filter(({ name }) => name === operation.call.name);
        const actual = held.map(({ client, token, mode }) => `${client} ${token} ${mode}`).sort();
        return `${actual}` === `${shown}` ? [state] : [];
      });
    }
    default:
      return [];
  }
}

interface Granting {
  readonly parts: readonly Part[];
  readonly client: string;
  readonly token: number;
  readonly isLoose: boolean;
}

function grant(
  state: PossibleState,
  { parts, client, token, isLoose }: Granting,
  frame: Frame,
): readonly PossibleState[] {
  if (token <= state.highest || !parts.every((part) => isFree(state, part, frame))) return [];
  // There can be any number of unknown tokens between two known ones.
  const step = Number.isInteger(token) ? 1 : 0.001;
  const held = parts.map(({ name, mode }, at) => ({ name, mode, client, token: token + at * step, isLoose }));
  return [{ held: [...state.held, ...held], highest: token + (parts.length - 1) * step }];
}

const dropped = ({ held, highest }: PossibleState): readonly PossibleState[] =>
  held.flatMap((hold) => (hold.isLoose ? [{ held: held.filter((each) => each !== hold), highest }] : []));

const isFree = ({ held }: PossibleState, { name, mode }: Part, { isShared }: Frame): boolean =>
  held.every((hold) => {
    if (hold.name !== name) return true;
    if (!isShared(name) || hold.mode === 'w' || mode === 'w') return false;
    return hold.mode === 'r' || mode === 'r';
  });

/** Replaces a hold. The result is empty if the hold does not exist or cannot change like this. */
function changed(
  { held, highest }: PossibleState,
  { name, client, token }: { readonly name: string; readonly client: string; readonly token: number },
  change: (hold: Held) => readonly Held[] | undefined,
): readonly PossibleState[] {
  const hold = held.find((each) => each.name === name && each.client === client && each.token === token);
  const instead = hold === undefined ? undefined : change(hold);
  if (instead === undefined) return [];
  return [{ held: held.flatMap((each) => (each === hold ? instead : [each])), highest }];
}
