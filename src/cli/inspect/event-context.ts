import { claimsInWords } from '../../api/partitions/index.ts';
import type { HoldfastClient } from '../../api/provider/index.ts';
import { type ExplainedLoss, positionOfView } from '../../api/queries/index.ts';
import { partitionCountAt, partitionsNameOf } from '../../commands/index.ts';
import { type ClusterEvent, continuationOf, lossesListedMax } from '../../gateway/index.ts';
import { BoundedMap } from '../../platform/index.ts';

type EventOf<Kind> = ClusterEvent & { readonly kind: Kind };

/** What a person needs in order to understand an event, and the event itself does not say. */
export interface Explanation {
  /** For `lost`: a loss of the same session by the same command. */
  readonly loss?: Pick<ExplainedLoss, 'label' | 'why'> | undefined;
  /** For `proclaimed` by a worker of partitions: what its metadata means. */
  readonly claims?: string | undefined;
}

const namesMax = 10_000;
const local = { consistency: 'local' } as const;

/** Asks the node for the explanations of events. If it does not know or does not answer, there is none. */
export class EventContext {
  readonly #client: Pick<HoldfastClient, 'recentLosses' | 'inspect'>;
  /** The losses of one session follow each other, so one question serves all of them. */
  #last: { readonly key: string; readonly loss: ExplainedLoss | undefined } | undefined;
  /** By the name of a lock: whether it is that of partitions. */
  readonly #arePartitions = new BoundedMap<string, boolean>(namesMax);

  constructor(client: Pick<HoldfastClient, 'recentLosses' | 'inspect'>) {
    this.#client = client;
  }

  /** Call it for each event, in their order. */
  async explain(event: ClusterEvent): Promise<Explanation> {
    if (event.kind === 'lost') return { loss: await this.#lossFor(event) };
    if (event.kind === 'proclaimed') return { claims: await this.#claimsOf(event) };
    // The workers of past events may be gone, so that their semaphore cannot be inspected any more.
    const partitions = event.kind === 'granted' ? partitionsNameOf(event.name) : undefined;
    if (partitions !== undefined) this.#arePartitions.set(partitions, true);
    return {};
  }

  async #lossFor(event: EventOf<'lost'>): Promise<ExplainedLoss | undefined> {
    const key = `${event.index} ${event.session} ${event.reason} ${event.by?.session}`;
    if (this.#last?.key !== key) this.#last = { key, loss: await this.#findLoss(event).catch(() => undefined) };
    return this.#last.loss;
  }

  /** A session can lose more locks than a node remembers. The last of them then stand for the first. */
  async #findLoss({ name, token, session, index, clusterId }: EventOf<'lost'>): Promise<ExplainedLoss | undefined> {
    const options = { ...local, limit: lossesListedMax };
    const ofLock = await this.#client.recentLosses({ ...options, name });
    const same = ofLock.losses.find((loss) => loss.token === token);
    if (same !== undefined) return same;
    const latest = await this.#client.recentLosses(options);
    // Another cluster uses the same sessions and indexes again, though not the same tokens.
    const continuation = continuationOf({ clusterId, appliedIndex: index }, positionOfView(latest));
    if (continuation === 'other-cluster') return undefined;
    return latest.losses.find((loss) => loss.session === session && loss.index === index);
  }

  async #claimsOf({ name, metadata }: EventOf<'proclaimed'>): Promise<string | undefined> {
    if (this.#arePartitions.get(name) === undefined) {
      const lock = await this.#client.inspect(name, local).catch(() => undefined);
      this.#arePartitions.set(name, partitionCountAt(lock?.limit ?? null) !== undefined);
    }
    return this.#arePartitions.get(name) === true ? claimsInWords(metadata) : undefined;
  }
}
