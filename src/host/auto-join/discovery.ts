import dns from 'node:dns';
import {
  type Clock,
  formatAddress,
  isAddress,
  LoggedReasons,
  type Logger,
  messageOf,
  parseAddress,
} from '../../platform/index.ts';

/** Finds addresses of nodes. Calls `done` once, perhaps with none. */
export type Discover = (done: (addresses: readonly string[]) => void) => void;

/** How long an answer may take, in milliseconds. A later one is ignored. */
const answerMsMax = 5_000;

interface DiscoveryDeps {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Whatever goes wrong is logged, once for each reason, and means the same as an empty answer: ask again later. So a name
 * server can never decide about the founding of a cluster.
 */
export function discovererOf(
  source: string | (() => readonly string[] | Promise<readonly string[]>) | undefined,
  { clock, logger }: DiscoveryDeps,
): Discover {
  const logged = new LoggedReasons();
  const warn = (text: string): void => {
    if (logged.admit(text)) logger.warn({ reason: text }, 'discovery gave no usable answer, and will be retried');
  };
  if (source === undefined) return (done) => clock.soon(() => done([]));
  const ask = typeof source === 'string' ? () => lookUp(source) : async () => source();
  return (done) => {
    let isDone = false;
    const finish = (addresses: readonly string[]): void => {
      if (isDone) return;
      isDone = true;
      timer.cancel();
      done(addresses);
    };
    const timer = clock.after(answerMsMax, () => {
      warn(`no answer within ${answerMsMax} ms`);
      finish([]);
    });
    ask().then(
      (answer: unknown) => {
        const found = Array.isArray(answer) ? answer : [];
        const addresses = found.filter((each): each is string => typeof each === 'string' && isAddress(each));
        if (!Array.isArray(answer)) warn('the answer is not an array of addresses');
        else if (addresses.length < found.length) warn(`not all answers are host:port: ${String(found).slice(0, 100)}`);
        else if (addresses.length === 0) warn('the answer is empty');
        finish(addresses);
      },
      (error: unknown) => {
        warn(messageOf(error));
        finish([]);
      },
    );
  };
}

/** All addresses of a name, such as `dns:holdfast.default.svc:7400`. */
async function lookUp(source: string): Promise<readonly string[]> {
  const parsed = parseAddress(source.slice('dns:'.length));
  if (parsed.address === undefined) throw new Error(`discover ${parsed.refusal}`);
  const { host, port } = parsed.address;
  const found = await dns.promises.lookup(host, { all: true });
  return found.map(({ address }) => formatAddress({ host: address, port }));
}
