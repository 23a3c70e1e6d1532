import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { variableIn } from '../../config/index.ts';
import { reasonOf, stateOf, stopObstacle } from '../../diagnosis/index.ts';
import { type Address, codeOf, formatAddress, messageOf, parseAddress } from '../../platform/index.ts';
import { connectWith } from '../common/connect.ts';
import { survey } from '../inspect/survey.ts';
import { askHealth, type HealthReply, healthUrl, reachableAt } from './health-request.ts';

/** How long a node may take to tell its status, in milliseconds. */
const connectTimeout = 3_000;

/**
 * Completes an answer of `/can-stop`. A node of an earlier release has no such route, and a leader of one cannot be asked. In
 * both cases, this asks all members for their status instead, before and after a write, with the credentials in the
 * environment.
 */
export async function withEarlierReleases(
  reply: HealthReply,
  health: Address,
  timeoutMs: number,
): Promise<HealthReply> {
  const lacksRoute = reply.code === 404;
  const node = nodeIn(lacksRoute ? await askHealth(healthUrl(health, 'livez'), timeoutMs) : reply);
  if (node === undefined || (!lacksRoute && node.endpoint === undefined)) return reply;
  const { nodeId } = node;
  const text = await obstacleFor(nodeId, node.endpoint ?? endpointsBeside(health, process.env)).catch(
    (error: unknown) =>
      `${nodeId} or its leader runs an earlier release, so all nodes must be asked, which failed: ${messageOf(error)}. ` +
      'Set HOLDFAST_ENDPOINTS and the variables for credentials, as for "holdfast status"',
  );
  const ok = text === undefined;
  const body = { status: ok ? 'ok' : 'failing', nodeId, checks: [{ name: 'can-stop', ok, text }] };
  return { code: ok ? 200 : 503, body: JSON.stringify(body) };
}

async function obstacleFor(nodeId: string, endpoints: string): Promise<string | undefined> {
  const former = stateOf(await survey({ endpoints, connectTimeout }));
  if (former.replies.length === 0) {
    throw new Error(former.silences.map((silence) => `${silence.endpoint}: ${reasonOf(silence)}`).join('; '));
  }
  // A failed attempt can be enough: a client without permission for the lock has still opened a session.
  const failure = await writeToLog(endpoints).then(() => undefined, whyUnwritten);
  return stopObstacle(nodeId, former, stateOf(await survey({ endpoints, connectTimeout })), failure);
}

const whyUnwritten = (error: unknown): string =>
  codeOf(error) === 'PERMISSION_DENIED'
    ? `this command lacks permission: checking an earlier release needs a session (${messageOf(error)}). ` +
      'Set HOLDFAST_TLS_DIR or HOLDFAST_TOKEN_FILE to the credentials of an operator'
    : `taking a test lock failed: ${messageOf(error)}`;

/** In an idle cluster, a hanging disk looks healthy. */
async function writeToLog(endpoints: string): Promise<void> {
  await using client = await connectWith({ endpoints, connectTimeout });
  await using _lock = await client.acquireLock(`holdfast/can-stop/${randomUUID()}`, { timeout: connectTimeout });
}

function endpointsBeside({ host, port }: Address, environment: NodeJS.ProcessEnv): string {
  const own = variableIn(environment, 'advertise', 'address') ?? variableIn(environment, 'listen', 'hostAndPort');
  const address = parseAddress(own ?? '', 'lenient').address ?? { host, port: port - 1_000 };
  return variableIn(environment, 'endpoints', 'names') ?? formatAddress(reachableAt(address));
}

const healthBody = z.object({ nodeId: z.string(), endpoint: z.string().optional() });

/** Undefined if another service has answered. */
function nodeIn({ body }: HealthReply): z.infer<typeof healthBody> | undefined {
  try {
    return healthBody.parse(JSON.parse(body));
  } catch {
    return undefined;
  }
}
