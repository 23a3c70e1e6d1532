import { type AccessControl, type Credentials, noPermissions, type Permissions } from '../access/index.ts';
import { actorBytesMax, levelHold, type NameRange, type SessionRequest } from '../commands/index.ts';
import type { ClientMessage } from '../protocol/index.ts';
import { isOfEveryUser, type Need, needsOf } from './message-permissions.ts';

export interface ClientPermissionsDeps {
  readonly access: AccessControl;
  readonly credentials: Credentials;
  /** Called with the reason whenever a message is denied. `kind` is the same for all names of locks. */
  readonly denied: (text: string, kind: string) => void;
}

/** The most bytes of an identity in the actor of an operation, so that most of the client's own text remains. */
const identityBytesMax = 128;

/** Stands for the identity of a client that has proved none. */
const anonymous = 'anonymous';

/** What one client may do at this node. */
export class ClientPermissions {
  readonly #deps: ClientPermissionsDeps;
  readonly #hadIdentity: boolean;
  #identity: string | undefined;
  #version: number;

  constructor(deps: ClientPermissionsDeps) {
    this.#deps = deps;
    this.#version = deps.access.version;
    this.#identity = deps.access.identify(deps.credentials);
    this.#hadIdentity = this.#identity !== undefined;
  }

  /** Other rules may have other tokens, so the client is identified again with them. */
  get #permissions(): Permissions {
    const { access, credentials } = this.#deps;
    if (this.#version !== access.version) {
      this.#version = access.version;
      this.#identity = access.identify(credentials);
    }
    return this.#hadIdentity && this.#identity === undefined ? noPermissions : access.permissionsOf(this.#identity);
  }

  /** Why the message is denied; undefined if it is allowed. */
  refusalOf(message: ClientMessage): string | undefined {
    const permissions = this.#permissions;
    if (isOfEveryUser(message) && !permissions.mayOpenSessions) {
      const text = `${this.#who} may not open a session: no rule allows it to acquire or operate anything`;
      this.#deps.denied(text, `${this.#identity} open`);
      return text;
    }
    const missing = isList(message) && !permissions.mayInspectAny ? inspectAny : this.#missing(message, permissions);
    if (missing === undefined) return undefined;
    const text = this.#textOf(missing);
    this.#deps.denied(text, `${this.#identity} ${missing.permission}`);
    return text;
  }

  #missing(message: ClientMessage, permissions: Permissions): Need | undefined {
    // An administrator reads whether the level is held before raising it.
    const isOfAdmin = (name: string | undefined): boolean => name === levelHold.name && permissions.may('admin', name);
    return needsOf(message).find(({ permission, name }) => !permissions.may(permission, name) && !isOfAdmin(name));
  }

  /** `name`: undefined for what belongs to no single lock. */
  maySee(name: string | undefined): boolean {
    return this.#permissions.may('inspect', name);
  }

  get visibleNames(): readonly NameRange[] {
    return this.#permissions.visibleNames;
  }

  get isAdmin(): boolean {
    return this.#permissions.may('admin', undefined);
  }

  /**
   * Adds the proved identity to the actor of an operation, which the client can choose freely. The result enters the log
   * without another check, so it must be a valid command for any identity.
   */
  attributed(request: SessionRequest): SessionRequest {
    if (request.kind === 'guarded') {
      const inner = request.request;
      return 'actor' in inner ? { ...request, request: { ...inner, actor: this.#actorFor(inner.actor) } } : request;
    }
    return 'actor' in request ? { ...request, actor: this.#actorFor(request.actor) } : request;
  }

  #actorFor(actor: string): string {
    // With rules, some clients prove a name. The others must not be able to write it.
    const identity = this.#identity ?? (this.#deps.access.hasRules ? anonymous : undefined);
    if (identity === undefined) return actor;
    return cut(`${cut(printable(identity), identityBytesMax)}: ${actor}`, actorBytesMax);
  }

  get #who(): string {
    return this.#identity === undefined ? 'this client' : JSON.stringify(this.#identity);
  }

  #textOf({ permission, name }: Need): string {
    const who = this.#who;
    if (permission === 'admin') return `${who} may not change or back up the cluster: its rules need "admin": true`;
    return `${who} may not ${permission} ${shownName(name)} (it may ${permission} ${this.#permissions.shown(permission)})`;
  }
}

/** Lists, events and losses show what the client may inspect, which must be something. */
const isList = (message: ClientMessage): boolean =>
  message.kind === 'query' && ['list', 'events', 'losses'].includes(message.query.kind);

const inspectAny: Need = { permission: 'inspect', name: undefined };

const shownName = (name: string | undefined): string => (name === undefined ? 'everything' : JSON.stringify(name));

/** The names in certificates can have any characters, and an actor no control characters and no lone surrogates. */
const printable = (text: string): string =>
  text.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, (found) => `\\u{${(found.codePointAt(0) ?? 0).toString(16)}}`);

/** Cuts a text to a number of bytes, between two characters. */
function cut(text: string, bytesMax: number): string {
  let bytes = 0;
  let kept = '';
  for (const character of text) {
    bytes += Buffer.byteLength(character);
    if (bytes > bytesMax) break;
    kept += character;
  }
  return kept;
}
