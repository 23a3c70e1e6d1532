import { setTimeout as pause } from 'node:timers/promises';
import { quotedAddress, variableIn } from '../../config/index.ts';
import { type Address, messageOf, parseAddress } from '../../platform/index.ts';
import { CommandFailure, exitCodes, usageFailure } from '../output/exit-codes.ts';
import { print } from '../output/output.ts';
import { askHealth, healthUrl } from './health-request.ts';

export interface HealthFlags {
  /** `host:port` of the health port of a node. */
  readonly address?: string;
  /** Checks whether the process is alive (`/livez`) and not whether it can serve (`/readyz`). */
  readonly live?: boolean;
  /** Time limit for one answer, in milliseconds. */
  readonly timeout: number;
  /** How long to repeat the question until the answer is 200, in milliseconds. Default: it is asked once. */
  readonly wait?: number;
}

/** Time between two questions. */
const pauseMs = 250;

/** Queries the health port of a node, for container health checks and scripts. Throws unless the answer is 200. */
export async function checkHealth({ address, live = false, timeout, wait = 0 }: HealthFlags): Promise<void> {
  const url = healthUrl(healthAddressFrom(address, process.env), live ? 'livez' : 'readyz');
  const giveUpAt = performance.now() + wait;
  for (;;) {
    const leftMs = giveUpAt - performance.now();
    const answer = await answerOf(url, wait === 0 ? timeout : Math.max(1, Math.min(timeout, Math.ceil(leftMs))));
    if (answer.isHealthy) return print(answer.text);
    if (answer.isFinal || giveUpAt - performance.now() <= pauseMs) {
      throw new CommandFailure(exitCodes.unavailable, answer.text);
    }
    await pause(pauseMs);
  }
}

interface Answer {
  readonly isHealthy: boolean;
  /** Another answer is not to be expected, because this is no health port. */
  readonly isFinal: boolean;
  readonly text: string;
}

async function answerOf(url: string, timeoutMs: number): Promise<Answer> {
  try {
    const { code, body } = await askHealth(url, timeoutMs);
    if (code === 200) return { isHealthy: true, isFinal: true, text: body === '' ? 'ok' : body };
    return { isHealthy: false, isFinal: code !== 503, text: `${url} answered ${code}: ${body}` };
  } catch (error) {
    const reason = messageOf(error);
    return { isHealthy: false, isFinal: false, text: `${url} cannot be reached: ${reason}` };
  }
}

/**
 * Returns the address from the flag, or else from the environment of the node, which is the same inside its container.
 */
function healthAddressFrom(flag: string | undefined, environment: NodeJS.ProcessEnv): Address {
  const given = flag ?? variableIn(environment, 'healthListen', 'addressOrOff');
  const listen = variableIn(environment, 'listen', 'hostAndPort') ?? '127.0.0.1:7400';
  const { address } = parseAddress(given ?? listen, 'lenient');
  if (address === undefined)
    throw usageFailure(`expected host:port of a health port, got ${quotedAddress(given ?? listen)}`);
  return given === undefined ? { host: address.host, port: address.port + 1_000 } : address;
}
