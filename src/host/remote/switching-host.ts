import {
  FleetConnection,
  type FleetConnectionOptions,
  type FleetRole,
  type RemoteGateway,
} from '../../client/index.ts';
import type { Failure } from '../../gateway/index.ts';
import type { Clock, Random } from '../../platform/index.ts';
import type { Host, HostListener, NodeReader } from '../contract/index.ts';

/**
 * A process that switches between a node of its own and those of other processes. This class has only the connection.
 * Subclasses decide when to switch, and start and stop the nodes.
 */
export class SwitchingHost implements Host {
  readonly connection: FleetConnection;
  readonly gateway: RemoteGateway;
  readonly clock: Clock;
  readonly random: Random;
  /** The sessions outlive each node of this process. */
  readonly stoppedBy: undefined;
  readonly server: undefined;

  constructor(options: Omit<FleetConnectionOptions, 'roleChanged'>, { roleChanged }: HostListener) {
    this.connection = new FleetConnection({ ...options, roleChanged });
    this.gateway = this.connection.gateway;
    this.clock = options.clock;
    this.random = options.random;
  }

  get outage(): Failure | undefined {
    return this.connection.outage;
  }

  get role(): FleetRole {
    return this.connection.role;
  }

  get node(): NodeReader | undefined {
    return this.connection.node;
  }

  drain(): void {}

  retire(): void {}

  async reload(): Promise<void> {}

  async shutDown(_leftMs: number): Promise<void> {
    this.gateway.close();
  }
}
