import { randomBytes } from 'node:crypto';
import type { HoldfastClient } from 'holdfast';
import { defaultTableLimits } from '../../src/commands/index.ts';
import { libraryAt } from '../adapters/holdfast.ts';
import { lineLogger } from '../line-logger.ts';
import { many } from '../table/many.ts';
import { LightSessions } from './light-sessions.ts';

/** What a lock table contains. */
export interface Contents {
  readonly sessions: number;
  /** Ordinary ones. */
  readonly holds: number;
  readonly stickyHolds: number;
  readonly leases: number;
  readonly registers: number;
  readonly results: number;
  /** Of each register and result, with its name. */
  readonly entryBytes: number;
}

interface FillerSettings {
  readonly root: string;
  readonly endpoints: readonly string[];
  readonly contents: Contents;
}

const width = 1_000;
const nameChars = 30;
const valueCharsMax = 4_096;
const dayMs = 86_400_000;

/** Nothing may expire during a run, however busy the machine is. */
const sessionTtl = 3_600_000;

/** The compression of LevelDB cannot shorten it. */
const randomText = (chars: number): string => randomBytes(chars).toString('base64url').slice(0, chars);

const randomName = (): string => randomText(nameChars);

/** Fills and changes the lock table of a cluster, as quickly as the cluster allows. */
export class Filler implements AsyncDisposable {
  readonly #settings: FillerSettings;
  readonly #registerNames: readonly string[];
  readonly #clients: HoldfastClient[] = [];

  constructor(settings: FillerSettings) {
    this.#settings = settings;
    this.#registerNames = Array.from({ length: settings.contents.registers }, randomName);
  }

  async fill(): Promise<void> {
    const { contents, endpoints } = this.#settings;
    const client = await this.#connect();
    // The value of a result is JSON, so its quotes count.
    const result = (): string => randomText(contents.entryBytes - nameChars - 2);
    await many(contents.results, width, () => client.singleFlight(randomName(), result, { keepFor: dayMs }));
    await this.writeRegisters();
    await many(contents.leases, width, () => client.createLease(randomName(), 'sent').tryAcquire({ ttl: dayMs }));
    await this.#hold(contents.stickyHolds, true);
    await this.#hold(contents.holds, false);
    await new LightSessions(endpoints).openSilent(contents.sessions, sessionTtl);
  }

  /** Gives every register a new value in each round. */
  async writeRegisters(rounds = 1): Promise<void> {
    await using client = await this.#connect();
    const guard = await client.acquireLock('writer');
    const valueChars = this.#settings.contents.entryBytes - nameChars;
    const names = this.#registerNames;
    await many(rounds * names.length, width, (at) =>
      client.createRegister(names[at % names.length] ?? '').set(randomText(valueChars), { guard }),
    );
  }

  /** Sends so many bytes through the log, in writes of one register. */
  async fillLog(bytes: number): Promise<void> {
    await using client = await this.#connect();
    const guard = await client.acquireLock('writer');
    const register = client.createRegister(this.#registerNames[0] ?? '');
    await many(bytes / valueCharsMax, width, () => register.set(randomText(valueCharsMax), { guard }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#clients.map((client) => client.close()));
  }

  async #hold(count: number, sticky: boolean): Promise<void> {
    const { holdsPerSessionMax } = defaultTableLimits;
    for (let left = count; left > 0; left -= holdsPerSessionMax) {
      const client = await this.#connect();
      await many(Math.min(left, holdsPerSessionMax), width, () => client.acquireLock(randomName(), { sticky }));
    }
  }

  async #connect(): Promise<HoldfastClient> {
    const { root, endpoints } = this.#settings;
    const { Holdfast } = await libraryAt(root);
    const client = await Holdfast.connect({ endpoints, sessionTtl, logger: lineLogger('info', () => undefined) });
    this.#clients.push(client);
    return client;
  }
}
