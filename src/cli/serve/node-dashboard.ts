import type { WatchedProvider } from '../../dashboard/index.ts';
import { NotReadyError } from '../../errors.ts';
import { type Checkup, checkupIn, type NodeStatus } from '../../gateway/index.ts';
import { openDashboard } from './dashboard.ts';
import type { ServedProcess, WaitingHost } from './node-opener.ts';
import type { ServeSettings } from './settings.ts';

type Output = Parameters<typeof openDashboard>[2];

/** The dashboard of one start of a node. It shows why the node waits, and then the node, at one address and with one secret. */
export class NodeDashboard implements AsyncDisposable {
  readonly #settings: ServeSettings;
  readonly #output: Output;
  #shown: object = {};
  /** Resolves to the function that closes the server. */
  #opening: Promise<() => Promise<void>> | undefined;
  #closing: Promise<void> | undefined;

  constructor(settings: ServeSettings, output: Output) {
    this.#settings = settings;
    this.#output = output;
  }

  showWaiting(host: WaitingHost): void {
    void this.#show(standInFor(host, this.#settings));
  }

  /** Resolves when the dashboard is open, or has logged why it is not. */
  show(node: ServedProcess): Promise<void> {
    return this.#show(node);
  }

  close(): Promise<void> {
    this.#closing ??= this.#opening?.then((close) => close()) ?? Promise.resolve();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #show(shown: object): Promise<void> {
    if (this.#closing !== undefined) return;
    this.#shown = shown;
    this.#opening ??= openDashboard(
      following(() => this.#shown),
      this.#settings.ui,
      this.#output,
    );
    await this.#opening;
  }
}

/** A provider that passes each call on to the object of that moment. */
const following = (current: () => object): WatchedProvider =>
  new Proxy(Object.create(null), {
    has: (_, name) => name in current(),
    get(_, name) {
      const value: unknown = Reflect.get(current(), name);
      return typeof value === 'function' ? value.bind(current()) : value;
    },
  });

/** What the dashboard can ask before there is a provider. */
function standInFor(host: WaitingHost, { nodeId, join }: ServeSettings): object {
  const status = (): NodeStatus => host.node?.status() ?? withoutNode(nodeId);
  const refuse = (): Promise<never> => Promise.reject(new NotReadyError(`node ${nodeId} is not ready yet`));
  const calls = ['list', 'inspect', 'sessions', 'events', 'forceRelease', 'requestRevoke', 'closeSession'];
  return {
    ...Object.fromEntries(calls.map((name) => [name, refuse])),
    status,
    // The gateway of a fleet's process leads to other nodes, or to none.
    askCheckup: async () => ({ status: status(), checkup: join === 'auto' ? undefined : await checkupAt(host) }),
    get startWait() {
      return host.outage?.text ?? 'it is catching up with its cluster';
    },
  };
}

const checkupAt = ({ gateway }: WaitingHost): Promise<Checkup | undefined> =>
  new Promise((resolve) => {
    gateway.query({ kind: 'status' }, (outcome) => resolve(outcome.ok ? checkupIn(outcome.value) : undefined));
  });

/** The status of a fleet's process that looks for its cluster. */
const withoutNode = (nodeId: string): NodeStatus => ({
  nodeId,
  clusterId: undefined,
  role: 'blank',
  term: 0,
  leader: undefined,
  commitIndex: 0,
  appliedIndex: 0,
  members: [],
  reason: undefined,
});
