import type { EndpointFailure, Failure } from '../../gateway/index.ts';
import { optionAdvice } from '../../platform/index.ts';
import { heartbeatIntervalOf } from '../session-liveness.ts';

/** A period on the monotonic clock, in milliseconds. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** What the gateway said at a moment at which an acknowledgement was overdue. */
export interface OutageSample {
  readonly at: number;
  readonly outage: Failure | undefined;
}

/** What a process has measured while its session went unconfirmed. */
export interface Evidence {
  readonly ttlMs: number;
  /** The longest TTL that the cluster allows, if it is a fleet. */
  readonly fleetTtlMs?: number | undefined;
  /** From the sending of the last acknowledged heartbeat to the deadline, or to the present if that is earlier. */
  readonly silence: Span;
  /** When the acknowledgement of that heartbeat arrived. */
  readonly acknowledgedAt: number;
  /** When a timer of the application was due and did not fire. The loop has stopped up to a heartbeat interval earlier. */
  readonly loopStalls: readonly Span[];
  /** Undefined without a thread. `blockMsMax` is the option `maxEventLoopBlock`; 0 without it. */
  readonly thread: { readonly stalls: readonly Span[]; readonly blockMsMax: number } | undefined;
  /** The monotonic clock does not count this time. */
  readonly suspendedMs: number;
  /** Oldest first. */
  readonly samples: readonly OutageSample[];
}

export interface Diagnosis {
  readonly kind:
    | 'suspended'
    | 'not-running'
    | 'other-cluster'
    | 'blank'
    | 'unreachable'
    | 'leaderless'
    | 'late'
    | 'unclear';
  /** The cause, and then a sentence with what would have helped. */
  readonly text: string;
}

/**
 * A delay is named as the cause from this many heartbeat intervals on. A block or a pause that costs a lock by itself
 * measures two or more.
 */
const decisiveIntervals = 1.5;

/** A shorter stall is ignored. A longer one can make a node or a connection report an outage that is only its effect. */
const notableIntervals = 0.5;

/** A single sample may have caught a client between two nodes, or a short election. */
const samplesMin = 2;

/** A client gives up a connection whose answers take a few times as long as this, although the node can be reached. */
const slowConnectionMs = 1_000;

/**
 * Says why no heartbeat was acknowledged in time. The process itself is suspected first, because after a stall it also
 * finds its connections silent and its leader gone. If no measurement is decisive, the text lists what was observed.
 */
export function diagnose(evidence: Evidence): Diagnosis {
  const found = suspend(evidence) ?? stall(evidence) ?? otherCluster(evidence) ?? blankNode(evidence);
  if (found !== undefined) return found;
  const isUndisturbed = stalledMs(evidence) < intervals(evidence, notableIntervals);
  return (isUndisturbed ? (lateAnswers(evidence) ?? outage(evidence)) : undefined) ?? unclear(evidence);
}

function suspend(evidence: Evidence): Diagnosis | undefined {
  if (evidence.suspendedMs < intervals(evidence, decisiveIntervals)) return undefined;
  const cause = `the machine was suspended for ${ms(evidence.suspendedMs)}`;
  return { kind: 'suspended', text: `${cause}. Keep it awake while it holds locks${orRaiseTtl(evidence)}` };
}

const lookForPause = 'Look for a stop, a CPU limit or swapping';

function stall(evidence: Evidence): Diagnosis | undefined {
  const { silence, loopStalls, thread } = evidence;
  const isDecisive = (spans: readonly Span[]): boolean =>
    overlapMs(spans, silence) >= intervals(evidence, decisiveIntervals);
  const named = (what: string, spans: readonly Span[], remedy: string): Diagnosis => {
    const during = spans.filter((span) => overlapMs([span], silence) > 0);
    const lengthMs = during.reduce((sum, { from, to }) => sum + to - from, 0);
    const earlier = lastOutage(evidence.samples.filter(({ at }) => at <= (during[0]?.from ?? 0)));
    const before = earlier === undefined ? '' : `, and before that: ${earlier.text}`;
    return { kind: 'not-running', text: `${what} for at least ${ms(lengthMs)}${before}. ${remedy}` };
  };
  if (thread !== undefined && isDecisive(thread.stalls)) {
    const remedy = `${lookForPause}${orRaiseTtl(evidence)}`;
    const ofBoth = thread.stalls.flatMap((span) => loopStalls.map((other) => intersection(span, other)));
    if (isDecisive(ofBoth)) return named('this process did not run', ofBoth, remedy);
    return named('the thread of Holdfast did not run', thread.stalls, remedy);
  }
  if (!isDecisive(uncoveredStalls(evidence))) return undefined;
  if (thread === undefined) {
    const step = canRaiseTtl(evidence) ? `Raise sessionTtl (${ms(evidence.ttlMs)})` : lookForPause;
    const remedy = `${step}${optionAdvice.againstBlocks}`;
    return named(`${optionAdvice.blockedLoop}this process did not run`, loopStalls, remedy);
  }
  const setting =
    thread.blockMsMax === 0 ? 'Set maxEventLoopBlock' : `Raise maxEventLoopBlock (${ms(thread.blockMsMax)})`;
  return named('the event loop was blocked', loopStalls, `${setting} above the longest block, or shorten the block`);
}

/** A longer TTL would only prolong the time in which both clusters have a holder. */
function otherCluster({ samples, fleetTtlMs }: Evidence): Diagnosis | undefined {
  const last = lastOutage(samples);
  if (last?.code !== 'WRONG_CLUSTER') return undefined;
  const text = `another cluster answers in place of this one: ${last.text}. ${againstOtherCluster(fleetTtlMs)}`;
  return { kind: 'other-cluster', text };
}

/**
 * Blank nodes may begin another cluster, so a longer TTL would do the same harm. A blank node beside several members without a
 * leader is not the cause, because those could elect one.
 */
function blankNode({ samples, fleetTtlMs }: Evidence): Diagnosis | undefined {
  const last = lastOutage(samples);
  const kinds = last?.endpoints?.map(({ kind }) => kind) ?? [];
  const count = (wanted: EndpointFailure['kind']): number => kinds.filter((kind) => kind === wanted).length;
  if (last === undefined || count('blank') < Math.max(1, count('leaderless'))) return undefined;
  const text = `a blank node answers, without the data of this cluster: ${last.text}. ${againstOtherCluster(fleetTtlMs)}`;
  return { kind: 'blank', text };
}

/** What to do if the nodes of a client belong to another cluster. `fleetTtlMs` is undefined unless its own is a fleet. */
export function againstOtherCluster(fleetTtlMs: number | undefined): string {
  const setting = fleetTtlMs === undefined ? 'sealed on a single node, or join on several' : 'founded on the founders';
  return `Check the addresses and data directories of the nodes. So that lost disks cannot lead to a second holder, set ${setting}. After a loss of data, follow docs/backup.md`;
}

/** A node is also silent for a while when its answers begin to take longer, so only other outages speak against this. */
function lateAnswers(evidence: Evidence): Diagnosis | undefined {
  if (!isSlow(evidence) || kindsIn(evidence).some((kind) => kind !== 'silent')) return undefined;
  const cause = `answers came too late: the last one took ${ms(roundTripMs(evidence))}`;
  return { kind: 'late', text: `${cause}. Check the network and the load of the nodes${orRaiseTtl(evidence)}` };
}

/** The last finding counts, because it knows most: a node that is cut off first misses only its leader. */
function outage(evidence: Evidence): Diagnosis | undefined {
  const kinds = kindsIn(evidence);
  const kind = kinds.findLast((each) => each !== 'silent');
  const last = lastOutage(evidence.samples, kind);
  const supporting = kinds.filter((each) => each !== 'other');
  if (last === undefined || supporting.length < samplesMin) return undefined;
  const outlast = orRaiseTtl(evidence, ' to outlast such an outage');
  if (kind === 'leaderless') {
    const remedy = `Check with "holdfast status" that most voters run and reach each other${outlast}`;
    return { kind, text: `no leader was known: ${last.text}. ${remedy}` };
  }
  const mayHaveTimedOut = roundTripMs(evidence) >= Math.min(intervals(evidence, 1), slowConnectionMs);
  if (kind !== 'unreachable' || mayHaveTimedOut) return undefined;
  // Until an answer arrives, a sudden delay or a blocked node cannot be told from a node that is gone.
  const check = isAtLocalSocket(last)
    ? 'Check that the process that hosts the shared node runs and is not blocked. If it is blocked, set thread: true there'
    : 'Check the network for breaks and delays, and that the nodes run and are not blocked';
  return { kind, text: `no node was reachable in time: ${last.text}. ${check}${outlast}` };
}

/** The guests of a shared node reach it through a socket on their machine, and not through the network. */
const isAtLocalSocket = ({ endpoints = [] }: Failure): boolean =>
  endpoints.some(({ endpoint }) => endpoint.startsWith('unix:'));

function unclear(evidence: Evidence): Diagnosis {
  const { silence, samples, suspendedMs } = evidence;
  const stallMs = stalledMs(evidence);
  const observed = [
    `the last acknowledged heartbeat was ${ms(silence.to - silence.from)} old by the clock of this process`,
    `its answer took ${ms(roundTripMs(evidence))}`,
    stallMs > 0 ? `timers were late by ${ms(stallMs)}` : 'timers were on time',
    ...(suspendedMs > 0 ? [`the machine was suspended for ${ms(suspendedMs)}`] : []),
    lastOutage(samples)?.text ?? 'no outage was reported',
  ];
  const remedy = `Read the logs of the nodes for that time${orRaiseTtl(evidence)}`;
  return { kind: 'unclear', text: `the cause is unclear; observed: ${observed.join('; ')}. ${remedy}` };
}

/** The parts of the loop's stalls in which no thread has sent heartbeats in its place. */
function uncoveredStalls(evidence: Evidence): readonly Span[] {
  const coveredMs = Math.max(0, (evidence.thread?.blockMsMax ?? 0) - intervals(evidence, 1));
  return evidence.loopStalls.map(({ from, to }) => ({ from: from + coveredMs, to }));
}

/** For how long this process has certainly kept heartbeats from being sent. */
const stalledMs = (evidence: Evidence): number =>
  Math.max(
    overlapMs(uncoveredStalls(evidence), evidence.silence),
    overlapMs(evidence.thread?.stalls ?? [], evidence.silence),
  );

const roundTripMs = ({ silence, acknowledgedAt }: Evidence): number => Math.max(0, acknowledgedAt - silence.from);

/** An answer may have waited in this process, for up to one interval more than the stall that was measured. */
const isSlow = (evidence: Evidence): boolean =>
  roundTripMs(evidence) - stalledMs(evidence) >= intervals(evidence, decisiveIntervals);

/** `other`: such as a disk that hangs, or a client that is refused. */
type OutageKind = 'unreachable' | 'leaderless' | 'silent' | 'other';

const outageKindOf = ({ kind }: Failure): OutageKind =>
  kind === 'unreachable' || kind === 'leaderless' || kind === 'silent' ? kind : 'other';

const kindsIn = ({ samples }: Evidence): readonly OutageKind[] =>
  samples.flatMap(({ outage }) => (outage === undefined ? [] : [outageKindOf(outage)]));

const lastOutage = (samples: readonly OutageSample[], kind?: OutageKind): Failure | undefined =>
  samples.findLast(({ outage }) => outage !== undefined && (kind === undefined || outageKindOf(outage) === kind))
    ?.outage;

/** It ends before it begins if the two do not overlap. */
const intersection = (one: Span, other: Span): Span => ({
  from: Math.max(one.from, other.from),
  to: Math.min(one.to, other.to),
});

const overlapMs = (spans: readonly Span[], within: Span): number =>
  spans.reduce((sum, { from, to }) => sum + Math.max(0, Math.min(to, within.to) - Math.max(from, within.from)), 0);

const intervals = ({ ttlMs }: Evidence, count: number): number => count * heartbeatIntervalOf(ttlMs);

/** The default TTL is already the longest that a fleet allows. */
const canRaiseTtl = ({ ttlMs, fleetTtlMs }: Pick<Evidence, 'ttlMs' | 'fleetTtlMs'>): boolean =>
  fleetTtlMs === undefined || ttlMs < fleetTtlMs;

const orRaiseTtl = (evidence: Evidence, purpose = ''): string =>
  canRaiseTtl(evidence) ? `, or raise sessionTtl (${ms(evidence.ttlMs)})${purpose}` : '';

const ms = (value: number): string => `${Math.floor(value)} ms`;
