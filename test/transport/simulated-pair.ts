import { memberId } from '../../raft/index.ts';
import { NodeClock, VirtualTime } from '../../src/testing/index.ts';
import { PeerNetwork } from '../../src/testing/peer-network.ts';
import type { SimulatedProcess } from '../../src/testing/simulated-process.ts';
import type { PeerTransport } from '../../src/transport/index.ts';
import { TestNode } from './node.ts';

/** One of two simulated processes. Its node is never started, and only records what it receives. */
interface SimulatedSide {
  readonly node: TestNode;
  readonly transport: PeerTransport;
  readonly peer: string;
}

/** Two nodes on the network of the simulator. */
export class SimulatedPair {
  readonly #time = new VirtualTime();
  readonly #processes = new Map<string, SimulatedProcess>();
  #isSilent = false;
  readonly #network = new PeerNetwork({
    time: this.#time,
    processes: this.#processes,
    processAt: (address) =>
      [...this.#processes.values()].find((process) => process.isAlive && process.address === address),
    isCut: () => false,
    arrivals: () => (this.#isSilent ? [] : [1]),
    inTransit: (packet) => packet,
    arriving: (_from, _to, _packet, deliver) => deliver(),
    leaving: () => {},
    linked: () => {},
  });
  readonly a: SimulatedSide = this.#start('a', 'b');
  readonly b: SimulatedSide = this.#start('b', 'a');

  readonly until = async (condition: () => boolean): Promise<void> => {
    this.#time.until(condition, 10_000, 'the condition holds');
  };

  async untilOpen(): Promise<void> {}

  readonly silence = (): void => {
    this.#isSilent = true;
  };

  readonly heal = (): void => {
    this.#isSilent = false;
  };

  readonly killB = async (): Promise<void> => {
    const process = this.#processes.get('b');
    if (process === undefined) return;
    process.isAlive = false;
    this.#network.died(process);
  };

  async close(): Promise<void> {}

  #start(nodeId: string, peer: string): SimulatedSide {
    const node = new TestNode(nodeId);
    const process = {
      nodeId,
      host: nodeId,
      address: `${nodeId}:1`,
      clock: new NodeClock(this.#time),
      isAlive: true,
      failures: [],
      handlers: undefined,
      member: memberId(nodeId, node.hello().incarnation),
      links: new Map(),
      callers: new Map(),
      breaking: new Set(),
      redialled: new Set(),
      withoutBulk: new Set(),
      clients: new Set(),
    } as unknown as SimulatedProcess;
    this.#processes.set(nodeId, process);
    return { node, transport: this.#network.transportOf(process, node), peer: `${peer}:1` };
  }
}
