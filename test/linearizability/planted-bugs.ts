import type { Answer, SessionRequest } from '../../src/commands/index.ts';
import type { Query, QueryOutcome } from '../../src/gateway/index.ts';

/** A bug between the cluster and its clients. The checker must find it. */
export interface PlantedBug {
  /** Returns an answer without sending the request to the cluster, or undefined. */
  answerLocally(request: SessionRequest): Answer | undefined;
  /** Changes the answer of the cluster. */
  changeAnswer(request: SessionRequest, answer: Answer): Answer;
  changeResult(query: Query, outcome: QueryOutcome): QueryOutcome;
  readonly acknowledgesBeats: boolean;
  /** Whether ended holds still have `isHeld`. */
  readonly keepsClaiming: boolean;
}

/** Changes nothing. */
export const noBug: PlantedBug = {
  answerLocally: () => undefined,
  changeAnswer: (_, answer) => answer,
  changeResult: (_, outcome) => outcome,
  acknowledgesBeats: false,
  keepsClaiming: false,
};

/** Each function creates a bug with its own state for one run. */
export const plantedBugs: Readonly<Record<string, () => PlantedBug>> = {
  'a waiting request is answered as granted': () => {
    let token = 1_000_000;
    return {
      ...noBug,
      changeAnswer: (_, answer) =>
        answer.kind === 'queued' ? { kind: 'granted', token: ++token, grantedAt: 0 } : answer,
    };
  },
  'every second grant of a lock has the token of the one before': () => {
    const last = new Map<string, number>();
    return {
      ...noBug,
      changeAnswer: (request, answer) => {
        if (request.kind !== 'acquire' || answer.kind !== 'granted') return answer;
        const before = last.get(request.name);
        if (before === undefined || before === answer.token) last.set(request.name, answer.token);
        else last.delete(request.name);
        return { ...answer, token: before ?? answer.token };
      },
    };
  },
  'a release is confirmed and never carried out': () => ({
    ...noBug,
    answerLocally: (request) => (request.kind === 'release' ? { kind: 'released' } : undefined),
  }),
  'a release is executed but reported as refused': () => ({
    ...noBug,
    changeAnswer: (_, answer) => (answer.kind === 'released' ? { kind: 'not-held' } : answer),
  }),
  'a request that does not wait is answered as busy': () => ({
    ...noBug,
    answerLocally: (request) => (request.kind === 'acquire' && !request.waits ? { kind: 'busy' } : undefined),
  }),
  'a waiter keeps its turn after its request has ended': () => {
    const awaited = new Set<string>();
    return {
      ...noBug,
      answerLocally: (request) =>
        request.kind === 'acquire' && !request.waits && awaited.has(request.name) ? { kind: 'busy' } : undefined,
      changeAnswer: (request, answer) => {
        if (request.kind === 'acquire' && answer.kind === 'queued') awaited.add(request.name);
        return answer;
      },
    };
  },
  'a cancel is confirmed and the request stays': () => ({
    ...noBug,
    answerLocally: (request) => (request.kind === 'cancel' ? { kind: 'cancelled' } : undefined),
  }),
  'a read returns the result of the previous read': () => {
    const before = new Map<string, QueryOutcome>();
    return {
      ...noBug,
      changeResult: (query, outcome) => {
        if (query.kind !== 'inspect' || query.consistency === 'local' || !outcome.ok) return outcome;
        const changeResult = before.get(query.name) ?? outcome;
        before.set(query.name, outcome);
        return changeResult;
      },
    };
  },
  'heartbeats are acknowledged and never reach the leader': () => ({ ...noBug, acknowledgesBeats: true }),
  'an ended hold still has isHeld': () => ({ ...noBug, keepsClaiming: true }),
};
