import { setTimeout as pause } from 'node:timers/promises';
import type { ProxiedConnection } from '../support/proxied-connection.ts';

/** A disturbance of connections between the nodes. */
export interface Fault {
  readonly how: 'hold' | 'hold requests' | 'hold replies' | 'delay' | 'cut' | 'end requests' | 'end replies';
  /** Only connections of this kind, and to this node. */
  readonly kind: 'bulk' | 'http2' | undefined;
  readonly to: string | undefined;
  /** Only one of them, or all, with those that are opened during the fault. */
  readonly nth: number | undefined;
  readonly startsAfterMs: number;
  readonly lastsMs: number;
}

type Selection = Pick<Fault, 'kind' | 'to' | 'nth'>;

/** Disturbs the connections that it is told of. */
export class ConnectionFaults {
  /** Oldest first, each with the node that it leads to. */
  readonly #connections = new Map<ProxiedConnection, string>();
  /** The faults that are in force, and the connections that they have disturbed. */
  readonly #faults = new Map<Fault, Set<ProxiedConnection>>();

  add(to: string, connection: ProxiedConnection): void {
    for (const former of this.#connections.keys()) if (!former.isOpen) this.#connections.delete(former);
    this.#connections.set(connection, to);
    for (const [fault, disturbed] of this.#faults) {
      if (fault.nth !== undefined || !this.connectionsOf(fault).includes(connection)) continue;
      disturbed.add(connection);
      disturb(connection, fault);
    }
  }

  /** Resolves when all faults have ended. */
  async suffer(faults: readonly Fault[]): Promise<void> {
    await Promise.all(
      faults.map(async (fault) => {
        await pause(fault.startsAfterMs);
        const disturbed = new Set(this.connectionsOf(fault));
        this.#faults.set(fault, disturbed);
        for (const connection of disturbed) disturb(connection, fault);
        await pause(fault.lastsMs);
        this.#faults.delete(fault);
        for (const connection of disturbed) connection.heal();
      }),
    );
  }

  /** Only those that are open. */
  connectionsOf({ kind, to, nth }: Selection): readonly ProxiedConnection[] {
    const all = [...this.#connections]
      .filter(([each, nodeId]) => each.isOpen && (to ?? nodeId) === nodeId && (kind ?? each.kind) === each.kind)
      .map(([connection]) => connection);
    return nth === undefined ? all : all.slice(nth % all.length).slice(0, 1);
  }
}

function disturb(connection: ProxiedConnection, { how }: Fault): void {
  switch (how) {
    case 'hold':
      return connection.hold();
    case 'hold requests':
      return connection.hold('up');
    case 'hold replies':
      return connection.hold('down');
    case 'delay':
      return connection.delay(80);
    case 'cut':
      return connection.reset();
    case 'end requests':
      return connection.endHalf('up');
    case 'end replies':
      return connection.endHalf('down');
    default:
      return how satisfies never;
  }
}
