import { BackendError } from '../../errors.ts';
import type { ConnectOptions, HoldfastOptions, JoiningOptions, SharedNodeOptions } from '../../options.ts';
import { messageOf } from '../../platform/index.ts';
import {
  type Application,
  type ClientSettings,
  checkClientOptions,
  checkNodeOptions,
  type NodeSettings,
  verifyTls,
} from '../../settings.ts';
import { checkJoiningOptions } from '../auto-join/joining-settings.ts';
import type { Host, HostListener } from '../contract/index.ts';
import type { Reopening } from '../embedded/index.ts';

/** `Holdfast.open` in one of its three forms, or `Holdfast.connect`. */
export type Mode = 'embedded' | 'shared' | 'joining' | 'client';

/** Checked options, and how to open a host with them. */
export interface HostPlan {
  readonly settings: NodeSettings | ClientSettings;
  /** The name of the provider: the node id, or the label of a client. */
  readonly label: string;
  /**
   * Whether a thread waits for the move of a new log before `open` resolves. A process that joins does not, because it
   * opens long before its cluster raises the feature level.
   */
  readonly awaitsLogMove: boolean;
  /**
   * Opens the host in this thread, so the settings must have no `thread`. After a rejection nothing stays open. Only `holdfast serve`
   * passes `reopening`, and only an embedded node uses it.
   */
  open(listener: HostListener, reopening?: Reopening): Promise<Host>;
}

/**
 * Each function checks the options, and throws a TypeError or RangeError. A worker thread also passes `application`.
 *
 * Only `open` imports the host. So a client loads neither Raft nor the store, and an application with a thread not even gRPC.
 */
export const modes: Readonly<Record<Mode, (options: object, application?: Application) => HostPlan>> = {
  embedded: (options, application) => {
    const settings = { ...checkNodeOptions(options as HoldfastOptions), application };
    return planOfNode(settings, { awaitsLogMove: settings.waitForLeader }, async (listener, reopening) => {
      const { NodeHost } = await import('../embedded/index.ts').catch(notLoaded);
      return await NodeHost.open(settings, listener, reopening);
    });
  },

  shared: (options, application) => {
    const settings = { ...checkNodeOptions(options as SharedNodeOptions), application };
    return planOfNode(settings, { awaitsLogMove: settings.waitForLeader }, async (listener) => {
      // Also in processes that do not host the node at first, because they may have to take over at once.
      const { SharedNode } = await import('../shared/index.ts').catch(notLoaded);
      return await SharedNode.open(settings, listener);
    });
  },

  joining: (options, application) => {
    const settings = checkJoiningOptions(options as JoiningOptions, application);
    return planOfNode(settings.own, { awaitsLogMove: false }, async (listener) => {
      const { JoiningHost } = await import('../auto-join/index.ts').catch(notLoaded);
      return await JoiningHost.open(settings, listener);
    });
  },

  client: (options) => {
    const settings = checkClientOptions(options as ConnectOptions);
    const open: HostPlan['open'] = async (listener) => {
      await verifyTls(settings.tls, settings.logger);
      const { ClientHost } = await import('../remote/client-host.ts');
      return await ClientHost.open(settings, listener);
    };
    return { settings, label: settings.label, awaitsLogMove: false, open };
  },
};

/** The mode that the options of `Holdfast.open` select. They are not checked yet, and programs in JavaScript can pass anything. */
export function modeOf(options: { readonly join?: unknown; readonly shared?: unknown } | undefined): Mode {
  if (options?.join === 'auto') return 'joining';
  return options?.shared === true ? 'shared' : 'embedded';
}

/** For a failed `import()` of the modules of a node. The usual cause is the native module of LevelDB. */
export const notLoaded = (cause: unknown): never => {
  throw new BackendError(`the store cannot be loaded: ${messageOf(cause)}${remedyFor(cause)}`, { cause });
};

/** Continues the message of `cause`. */
function remedyFor(cause: unknown): string {
  const { code, permission, resource } = Object(cause);
  if (code === 'ERR_ACCESS_DENIED' && permission === 'FileSystemRead') {
    return `: under the permission model of Node.js, add --allow-fs-read=${resource}`;
  }
  // This error of node-gyp-build has no code, and its message ends with a line break.
  if (messageOf(cause).startsWith('No native build was found')) {
    return 'If you use a bundler, mark the package holdfast as external, and install it beside the bundle';
  }
  return '';
}

function planOfNode(
  settings: NodeSettings,
  { awaitsLogMove }: Pick<HostPlan, 'awaitsLogMove'>,
  openHost: HostPlan['open'],
): HostPlan {
  const open: HostPlan['open'] = async (listener, reopening) => {
    await verifyTls(settings.tls?.certificates, settings.logger);
    const { checkBlankStart } = await import('../embedded/index.ts').catch(notLoaded);
    await checkBlankStart(settings, { isServer: reopening !== undefined });
    return await openHost(listener, reopening);
  };
  return { settings, label: settings.nodeId, awaitsLogMove, open };
}
