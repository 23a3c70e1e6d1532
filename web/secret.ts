import { decoded } from './address.ts';
import { store, stored } from './storage.ts';

/** A proxy can have several dashboards under one origin. */
const key = `holdfast-secret ${location.pathname}`;

/** The secret of a dashboard with a server of its own; empty if the page has none. Tabs share it. */
export const secret = (): string => stored(key) ?? '';

/** Takes the secret or the whole address with it. */
export function keepSecret(text: string): void {
  const [, encoded] = text.split('#token=');
  const given = encoded === undefined ? text.trim() : decoded(encoded.trim());
  // No secret has other characters, and a header cannot carry all of them.
  store(key, given.replace(/[^\x21-\x7e]/g, '?'));
}

/** Moves a secret from the address bar into the storage of the browser. Returns whether there was one. */
export function takeSecretFromAddress(): boolean {
  if (!location.hash.startsWith('#token=')) return false;
  keepSecret(location.hash);
  history.replaceState(null, '', `${location.pathname}${location.search}`);
  return true;
}
