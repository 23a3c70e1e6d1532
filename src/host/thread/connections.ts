import type { ClientConnection, FleetHost, FleetProviderParts } from '../../api/provider/index.ts';
import type { ThreadHost } from './thread-host.ts';

/** A thread that runs a client, for a `HoldfastClient`. */
export const clientConnectionOf = (host: ThreadHost): ClientConnection => ({
  get server() {
    return host.service.server;
  },
  get failure() {
    return host.service.failure;
  },
  get delay() {
    return host.outage;
  },
  get dismissal() {
    return host.stoppedBy;
  },
  set whenServed(listener: ClientConnection['whenServed']) {
    host.onServed = listener;
  },
  set onFailed(listener: ThreadHost['onFailed']) {
    host.onFailed = listener;
  },
});

/** A thread that runs a shared node or a process of a fleet, for a `FleetProvider`. */
export const fleetHostOf = (host: ThreadHost): FleetHost => ({
  connection: fleetConnectionOf(host),
  reload: () => host.reload(),
  drain: () => host.drain(),
  retire: () => host.retire(0),
  close: (leftMs) => host.shutDown(leftMs),
});

const fleetConnectionOf = (host: ThreadHost): FleetProviderParts['connection'] => ({
  gateway: host.gateway,
  get outage() {
    return host.outage;
  },
  get role() {
    return host.role;
  },
  get node() {
    return host.role === 'client' ? undefined : host.views;
  },
  set watcher({ changed, failed }: FleetProviderParts['connection']['watcher']) {
    host.onRole = changed;
    host.onFailed = failed;
  },
});
