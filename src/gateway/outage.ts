import { type LockErrorInit, type LockOutcome, TimeoutError, type TimeoutErrorInit } from '../errors.ts';
import { errorFor } from './errors.ts';
import type { Failure } from './failure.ts';

/** Knows why the cluster cannot be reached. `outage` is undefined if no problem is known. */
export interface OutageSource {
  readonly outage: Failure | undefined;
}

/** Why a cluster that can be reached opens no session and answers no query. */
export const sealedCluster: Failure = {
  code: 'CONNECTION',
  text: 'this cluster is sealed, and its data may be incomplete: run "holdfast restore", or "holdfast unseal" (in a program, restore() or unseal())',
};

/** Why a fleet that can be reached opens no session. `ttlMsMax` is its longest session TTL. */
export const waitingFleet = (ttlMsMax: number): Failure => ({
  code: 'CONNECTION',
  text:
    `the fleet has not opened a session for this process yet. After its founding or an outage, it waits ${ttlMsMax} ms, ` +
    'until no holder of another cluster can be left',
});

/** What errors say of a call that was given up while it waited for its turn. */
export const neverLeft = 'the request never left this process';

/** Says that, and why. Undefined for a request that has left. */
export const unsentText = (why: Failure | undefined): string | undefined => why && withOutage(`(${neverLeft})`, why);

/** The error for a call that was not confirmed in time, with the reason if it is known. */
export const timeoutError = (
  text: string,
  outcome: LockOutcome,
  outage: Failure | undefined,
  wait: Pick<TimeoutErrorInit, 'holders' | 'position'> = {},
): TimeoutError => new TimeoutError(withOutage(text, outage), { outcome, ...causeBy(outage), ...wait });

/** Adds the reason to a failure, unless its text has it already. */
export const failureWithOutage = (failure: Failure, outage: Failure | undefined): ReturnType<typeof errorFor> =>
  outage === undefined || failure.text.includes(outage.text)
    ? errorFor(failure)
    : errorFor({ ...failure, text: withOutage(failure.text, outage) }, causeBy(outage));

/** Adds the reason to a text, if there is one. */
export const withOutage = (text: string, outage: Failure | undefined): string =>
  outage === undefined ? text : `${text}: ${outage.text}`;

const causeBy = (outage: Failure | undefined): LockErrorInit =>
  outage === undefined ? {} : { cause: errorFor(outage) };
