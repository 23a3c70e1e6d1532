import type { ConnectOptions, HoldfastOptions } from 'holdfast';

/** What a load generator opens. */
export type AdapterSettings =
  HoldfastNodeSettings | HoldfastClientSettings | EtcdSettings | ZooKeeperSettings | RedlockSettings | PostgresSettings;

type ThreadOption = 'thread' | 'maxEventLoopBlock';

/** An embedded node of Holdfast. */
export interface HoldfastNodeSettings {
  readonly kind: 'holdfast-node';
  /** The repository, built, whose library is loaded. */
  readonly root: string;
  readonly nodeId: string;
  readonly members: Readonly<Record<string, string>>;
  readonly dataDir: string;
  /** Its log is not printed, but searched for installed snapshots. */
  readonly countsSnapshots?: boolean | undefined;
  /** Further options of `Holdfast.open`. */
  readonly options?:
    | Pick<
        HoldfastOptions,
        'tls' | 'insecure' | 'auth' | 'healthListen' | 'waitForLeader' | 'sessionTtl' | ThreadOption
      >
    | undefined;
}

/** A client of Holdfast without a node. */
export interface HoldfastClientSettings {
  readonly kind: 'holdfast-client';
  readonly root: string;
  readonly endpoints: readonly string[];
  /** Further options of `Holdfast.connect`. */
  readonly options?: Pick<ConnectOptions, 'tls' | 'token' | ThreadOption> | undefined;
}

interface PeerSettings {
  /** The folder where the clients of peers are installed. */
  readonly packages: string;
  /** How long a lock outlives its holder. */
  readonly ttlMs: number;
}

/** A client of one etcd server. */
export interface EtcdSettings extends PeerSettings {
  readonly kind: 'etcd';
  readonly port: number;
}

/** A client of one ZooKeeper server. */
export interface ZooKeeperSettings extends PeerSettings {
  readonly kind: 'zookeeper';
  readonly port: number;
}

/** Clients of all Redis servers. */
export interface RedlockSettings extends PeerSettings {
  readonly kind: 'redlock';
  readonly ports: readonly number[];
}

/** A pool of connections to one PostgreSQL server. */
export interface PostgresSettings extends PeerSettings {
  readonly kind: 'postgres';
  readonly port: number;
  readonly user: string;
}
