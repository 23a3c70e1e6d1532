import { connect } from 'node:net';
import type { HoldfastClient } from '../../api/provider/index.ts';
import { isLevelHeld, levelHold } from '../../commands/index.ts';
import { defaultAddress } from '../../defaults.ts';
import {
  type Answer,
  lossesWithinMs,
  type Observation,
  type Reply,
  type Silence,
  unusedAddresses,
} from '../../diagnosis/index.ts';
import { type Failure, failureBehind } from '../../gateway/index.ts';
import { codeOf, formatAddress, parseAddress } from '../../platform/index.ts';
import { type ClientFlags, connectWith, mayContact } from '../common/connect.ts';
import { endpointsFrom } from '../common/endpoints.ts';
import { exitCodeFor, exitCodes, inPlainWords, messageFor } from '../output/exit-codes.ts';

interface SurveyFlags extends ClientFlags {
  /** Also asks for losses and for the hold of the level. A node logs these questions if the client has no permission. */
  readonly isThorough?: boolean;
}

/** Further connections to an endpoint that may be a balancer. One that takes turns reaches all members with these. */
const balancerTries = 8;

/**
 * Asks all endpoints, and then all members that they name and that have not answered. It opens no session. Each
 * round ends after `--connect-timeout`. Rejects if the flags are wrong.
 */
export async function survey(flags: SurveyFlags): Promise<Observation> {
  const endpoints = endpointsFrom(flags, process.env);
  const first = await Promise.all(endpoints.map((endpoint) => ask(endpoint, flags)));
  const replies = first.filter((answer) => 'status' in answer);
  const unasked = unheardAddresses(replies).filter((address) => !endpoints.includes(address));
  const again = replies.filter(isIndirect).flatMap(({ endpoint }) => Array<string>(balancerTries).fill(endpoint));
  const [members, behindBalancers] = await Promise.all([
    Promise.all(unasked.map((address) => askMember(address, flags))),
    Promise.all(again.map((endpoint) => ask(endpoint, flags))),
  ]);
  const isDefault = (flags.endpoints ?? process.env['HOLDFAST_ENDPOINTS']) === undefined;
  const answers = withFurtherNodes([...first, ...members], behindBalancers);
  return {
    answers,
    atUnusedAddresses: flags.isThorough === true ? await tryUnusedAddresses(answers, flags) : undefined,
    defaultEndpoint: isDefault ? defaultAddress : undefined,
  };
}

/** A node can have two addresses that work, so only a try shows whether the advertised one is wrong. */
const tryUnusedAddresses = (answers: readonly Answer[], flags: SurveyFlags): Promise<readonly Answer[]> =>
  Promise.all(
    unusedAddresses(answers).map(
      async (address) =>
        answers.find(({ endpoint }) => endpoint === address) ??
        (await askMember(address, { ...flags, isThorough: false })),
    ),
  );

function unheardAddresses(replies: readonly Reply[]): readonly string[] {
  const heard = new Set(replies.map(({ status }) => status.nodeId));
  const members = replies.flatMap(({ status }) => status.members).filter(({ id }) => !heard.has(id));
  return [...new Set(new Map(members.map(({ id, address }) => [id, address])).values())];
}

/** Whether the node advertises another address than the one that has led to it. */
const isIndirect = ({ endpoint, status }: Reply): boolean =>
  !status.members.some(({ id, address }) => id === status.nodeId && address === endpoint);

/** Adds the nodes that only a balancer has led to. Their own addresses are then no longer of interest. */
function withFurtherNodes(answers: readonly Answer[], candidates: readonly Answer[]): readonly Answer[] {
  const keyOf = ({ status }: Reply): string => `${status.clusterId} ${status.nodeId}`;
  const known = new Set(answers.filter((answer) => 'status' in answer).map(keyOf));
  const unknown = candidates.filter((answer) => 'status' in answer).filter((reply) => !known.has(keyOf(reply)));
  const further = [...new Map(unknown.map((reply) => [keyOf(reply), reply])).values()];
  const addresses = further.flatMap(
    ({ status }) => status.members.find(({ id }) => id === status.nodeId)?.address ?? [],
  );
  const isOutdated = (answer: Answer): boolean => 'error' in answer && addresses.includes(answer.endpoint);
  // The balancer passes a failed handshake on, and nothing else would show it.
  const expired = candidates.filter((answer) => 'error' in answer && answer.cause === 'expired').slice(0, 1);
  return [...answers.filter((answer) => !isOutdated(answer)), ...further, ...expired];
}

/** The user has not typed this address, so it is no mistake of theirs if the flags do not allow a connection to it. */
const askMember = (endpoint: string, flags: SurveyFlags): Promise<Answer> =>
  ask(endpoint, flags).catch((error: unknown) => ({ endpoint, error: messageFor(error) }));

async function ask(endpoint: string, flags: SurveyFlags): Promise<Answer> {
  if (!mayContact(endpoint, flags)) return await answerOf(endpoint, flags);
  const asked = new AbortController();
  try {
    // The client would try again until its time limit, because the node may be starting.
    const answer = await Promise.race([answerOf(endpoint, flags), whenRefused(endpoint, asked.signal)]);
    return answer === 'refused' ? { endpoint, error: nobodyListens, cause: 'refused' } : answer;
  } finally {
    asked.abort();
  }
}

const nobodyListens = 'nobody listens there';

/** A node that has accepted the connection late still gets this many milliseconds for its answer. */
const answerMsMin = 1_000;

async function answerOf(endpoint: string, flags: SurveyFlags): Promise<Answer> {
  const endsAt = performance.now() + flags.connectTimeout;
  let signal: AbortSignal | undefined;
  try {
    await using client = await connectWith(flags, { endpoints: [endpoint], requireLeader: false });
    signal = AbortSignal.timeout(Math.max(answerMsMin, Math.round(endsAt - performance.now())));
    const reply = { endpoint, ...(await replyOf(client, signal)) };
    const hasTable = reply.status.members.length > 0;
    if (flags.isThorough !== true || !hasTable) return reply;
    const [losses, hold] = await Promise.all([lossesOf(client, signal), levelHoldOf(client, reply.status, signal)]);
    return { ...reply, losses, levelHold: hold };
  } catch (error) {
    // The user's input is wrong for all endpoints, so the command ends.
    if (exitCodeFor(error) === exitCodes.usage) throw error;
    if (signal?.aborted === true) return { endpoint, error: 'no answer in time', cause: 'timeout' };
    return silenceOf(endpoint, error);
  }
}

async function replyOf(client: HoldfastClient, signal: AbortSignal): Promise<Omit<Reply, 'endpoint'>> {
  const askedAt = Date.now();
  const { status, checkup } = await client.askCheckup({ signal });
  const { time } = status;
  // The node has read its clock at some moment between question and answer.
  const clockAheadMs = time === undefined ? undefined : time - Math.min(Math.max(time, askedAt), Date.now());
  return { status, checkup, clockAheadMs };
}

/** It only matters if the node knows a higher level than the cluster uses. */
async function levelHoldOf(
  client: HoldfastClient,
  { level = 1, levels }: Reply['status'],
  signal: AbortSignal,
): Promise<Reply['levelHold']> {
  if (levels === undefined || level >= levels.max) return undefined;
  try {
    return isLevelHeld(await client.inspect(levelHold.name, { consistency: 'local', signal })) ? 'held' : 'free';
  } catch {
    return 'unknown';
  }
}

/** Enough to find an example behind the locks of a holder that has closed. */
const lossesListed = 100;

async function lossesOf(client: HoldfastClient, signal: AbortSignal): Promise<Reply['losses']> {
  try {
    const options = { withinMs: lossesWithinMs, limit: lossesListed, consistency: 'local', signal } as const;
    return await client.recentLosses(options);
  } catch (error) {
    return exitCodeFor(error) === exitCodes.denied ? 'denied' : 'unanswered';
  }
}

/** What the error of a client says about the endpoint that it was given. */
function silenceOf(endpoint: string, error: unknown): Silence {
  const failure = failureBehind(error) ?? (error instanceof Error ? failureBehind(error.cause) : undefined);
  // The client knows the endpoint in its standard form, which may differ from what was typed.
  const { address } = parseAddress(endpoint, 'lenient');
  const own = address && failure?.endpoints?.find((each) => each.endpoint === formatAddress(address));
  const silence = { endpoint, error: messageFor(error), reason: own && inPlainWords(own.text) };
  if (own?.kind === 'expired') return { ...silence, cause: 'expired' };
  if (exitCodeFor(error) === exitCodes.denied) return { ...silence, cause: 'denied' };
  if (own?.kind === 'refused' || own?.kind === 'timeout') return { ...silence, cause: own.kind };
  return own === undefined && isUnanswered(failure) ? { ...silence, cause: 'timeout' } : silence;
}

const isUnanswered = (failure: Failure | undefined): boolean =>
  failure?.kind === 'silent' || failure?.kind === 'unreachable';

/**
 * Resolves if the host refuses connections at this address, because nobody listens there. Otherwise it stays pending.
 * `signal` ends the attempt.
 */
function whenRefused(endpoint: string, signal: AbortSignal): Promise<'refused'> {
  return new Promise((resolve) => {
    const { address } = parseAddress(endpoint, 'lenient');
    if (address === undefined || signal.aborted) return;
    const socket = connect(address);
    signal.addEventListener('abort', () => socket.destroy(), { once: true });
    socket.once('connect', () => socket.destroy());
    socket.once('error', (error) => {
      if (codeOf(error) === 'ECONNREFUSED') resolve('refused');
    });
  });
}
