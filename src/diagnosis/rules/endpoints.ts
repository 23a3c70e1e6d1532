import type { ClusterState } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';
import { isDistrust, isLockedOut, reasonOf, type Silence } from '../observation.ts';
import { lookAt, mendCredentials } from '../wording.ts';

export const unseenFounders =
  'With the option founded, a process that runs without data does not listen until there is a leader';

/** Endpoints without an answer. Those of members, and those with an expired certificate, have rules of their own. */
export function endpoints(state: ClusterState): readonly Finding[] {
  const silences = state.silences.filter(({ cause }) => cause !== 'expired');
  if (silences.length === 0) return [];
  if (state.replies.length === 0) {
    const reasons = silences.map((silence) => `${silence.endpoint}: ${reasonOf(silence)}`);
    const found = silences.some(isDistrust) ? 'a node listens, but the handshake fails' : 'no node answers';
    const message = `${found}, so nothing can be checked (${reasons.join('; ')})`;
    return [{ check: 'endpoint', severity: 'error', message, remedy: remedyWithoutReplies(silences, state) }];
  }
  const isOfMember = (silence: Silence): boolean => state.members.some(({ address }) => address === silence.endpoint);
  return silences
    .filter((silence) => !isOfMember(silence))
    .map((silence) => (isDistrust(silence) ? failedHandshake(silence) : strayEndpoint(silence, state)));
}

const failedHandshake = (silence: Silence): Finding => ({
  check: 'endpoint',
  severity: 'warning',
  message: `a process listens at ${silence.endpoint}, but the handshake fails: ${reasonOf(silence)}`,
  remedy: mendCredentials('that process and of this command'),
});

const strayEndpoint = (silence: Silence, { isFleet }: ClusterState): Finding => ({
  check: 'endpoint',
  severity: isFleet && silence.cause === 'refused' ? 'unknown' : 'warning',
  message: `no node answers at ${silence.endpoint}: ${reasonOf(silence)}`,
  remedy: isFleet
    ? 'check that address. A process of a fleet listens only while it hosts a node'
    : 'check that address, and the log of the node that should be there',
});

function remedyWithoutReplies(silences: readonly Silence[], { answers, defaultEndpoint }: ClusterState): string {
  if (silences.some(({ cause }) => cause === 'denied')) {
    if (!isLockedOut(answers)) {
      return 'cannot tell whether this client or that node has the wrong credentials, because other nodes do not answer: raise --connect-timeout and check the network, then the TLS files and tokens of both. The cluster may be working';
    }
    return 'this client has no access: check --tls-dir and --token-file, or their variables, and that these are the addresses of the right cluster. It may be working';
  }
  if (defaultEndpoint !== undefined) {
    return `${defaultEndpoint} is only the default: name any node with --endpoints or HOLDFAST_ENDPOINTS. ${needsListen}`;
  }
  if (silences.some(({ cause }) => cause === 'timeout')) {
    return `if the nodes are far away or busy, raise --connect-timeout. Otherwise ${lookAt('each')}`;
  }
  if (silences.every(({ cause }) => cause === 'refused')) {
    return `check the addresses, or name another node with --endpoints. Start the nodes that are down, and see their logs. ${needsListen}. ${unseenFounders}`;
  }
  return `check the address and the TLS settings, or name another node with --endpoints. ${needsListen}`;
}

const needsListen = 'An embedded or shared node can be queried only if it has the listen option';
