import { BoundedMap } from '../../platform/index.ts';
import type { Hello } from '../../transport/index.ts';

/** A blank node that tried to connect, and that is not a member. It can be admitted. */
export interface JoinRequest {
  readonly incarnation: string;
  readonly address: string;
}

/** The most blank nodes that are remembered. The oldest is dropped first. */
const requestsMax = 1_000;

/** The blank nodes that have asked to join, by their ids. */
export class JoinRequests {
  readonly #byNode = new BoundedMap<string, JoinRequest>(requestsMax);

  of(nodeId: string): JoinRequest | undefined {
    return this.#byNode.get(nodeId);
  }

  add(hello: Hello): void {
    const { nodeId, incarnation, address } = hello;
    this.#byNode.set(nodeId, { incarnation, address });
  }
}
