import { beforeAll, describe } from 'vitest';
import type { LockProvider } from '../../../src/index.ts';
import type { Pair } from '../pair.ts';
import { combining, combiningInScope } from './conformance-composites.ts';
import { contending } from './conformance-contention.ts';
import { electing, observing, refusingElections } from './conformance-elections.ts';
import { refusingEvents, watching } from './conformance-events.ts';
import { verifying } from './conformance-fencing.ts';
import { handingOff } from './conformance-hand-off.ts';
import { handingOn, refusingTickets } from './conformance-hand-over.ts';
import { commonRules } from './conformance-hazards.ts';
import { bounding, describing, queueing } from './conformance-hold-options.ts';
import { leading } from './conformance-leading.ts';
import { leasing } from './conformance-leases.ts';
import { delaying } from './conformance-lock-delay.ts';
import { acquiring, givingUp, releasing } from './conformance-locks.ts';
import { administering } from './conformance-members.ts';
import { operating, refusingOperators } from './conformance-operators.ts';
import { owning } from './conformance-owners.ts';
import { partitioning } from './conformance-partitions.ts';
import { querying, refusing } from './conformance-questions.ts';
import { converting, readingAndWriting } from './conformance-reader-writer.ts';
import { guarding, registering } from './conformance-registers.ts';
import { counting } from './conformance-semaphores.ts';
import { sharingResults } from './conformance-single-flight.ts';
import { scheduling } from './conformance-ticks.ts';

type Suite = (pair: () => Pair) => void;

/** Tests that depend on the connection to the cluster. */
const throughGateway: readonly (readonly [string, Suite])[] = [
  ['acquire', acquiring],
  ['giving up', givingUp],
  ['release', releasing],
  ['verify', verifying],
  ['contention', contending],
  ['local hand-off', handingOff],
  ['queries', querying],
  ['events', watching],
  ['members', administering],
  ['partitions', partitioning],
  ['single flight', sharingResults],
  ['leases and extensions', leasing],
];

/** Tests of code that all providers share. */
const aboveGateway: readonly (readonly [string, Suite])[] = [
  ['reader-writer locks', readingAndWriting],
  ['upgrades and downgrades', converting],
  ['semaphores', counting],
  ['several locks at once', combining],
  ['several locks held during a callback', combiningInScope],
  ['options of a hold', describing],
  ['queues', queueing],
  ['a ticket', handingOn],
  ['owners', owning],
  ['holds of every kind', commonRules],
  ['guards', guarding],
  ['registers', registering],
  ['scheduled jobs', scheduling],
  ['operators', operating],
  ['elections', electing],
  ['observing an election', observing],
  ['leading', leading],
];

/** The tests for all providers. */
export const conformance = (name: string, start: () => Promise<Pair>): void => {
  describeWith(name, start, (pair) => {
    // These tests mostly wait, so they run at the same time. The maximum hold time comes first, because a lock delay
    // that has ended early changes how it is counted.
    describe('maximum hold time', { concurrent: true }, () => bounding(pair));
    describe('lock-delay', { concurrent: true }, () => delaying(pair));
    for (const [title, suite] of [...throughGateway, ...aboveGateway]) describe(title, () => suite(pair));
    describe('arguments', () => {
      const subject = (): LockProvider => pair().subject;
      refusing(subject);
      refusingEvents(subject);
      refusingElections(subject);
      refusingOperators(subject);
      refusingTickets(subject);
    });
  });
};

/**
 * Only the tests that depend on the connection, for providers that share all other code with one that runs all tests.
 */
export const gatewayConformance = (name: string, start: () => Promise<Pair>): void => {
  describeWith(name, start, (pair) => {
    for (const [title, suite] of throughGateway) describe(title, () => suite(pair));
  });
};

const describeWith = (name: string, start: () => Promise<Pair>, suites: Suite): void => {
  describe(name, () => {
    let subject: LockProvider;
    let other: LockProvider;
    beforeAll(async () => {
      ({ subject, other } = await start());
    });
    suites(() => ({ subject, other }));
  });
};

/** For the providers under test: the longest TTL that allows the suite's shortest `maxHold` of two seconds. */
export const sessionTtl = 10_000;
