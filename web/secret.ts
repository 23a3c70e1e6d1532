import { decoded } from './address.ts';
import { store, stored } from './storage.ts';

/** The secret of a dashboard with a server of its own, and where the page has it from. */
export interface Secret {
  /** Empty if the page has none. */
  readonly text: string;
  readonly source: 'storage' | 'link' | 'form';
}

/** A proxy can have several dashboards under one origin. */
const key = `holdfast-secret ${location.pathname}`;

/** Tabs share the stored secret, so a new one replaces it only when the server has accepted it. */
let offered: Secret | undefined;

/** The source of the last new secret, if the server has refused it and accepted none since. */
let refused: Secret['source'] | undefined;

/** The secret for the next request. */
export const secret = (): Secret => offered ?? { text: stored(key) ?? '', source: 'storage' };

/** Takes the secret or the whole address with it. */
export function offerSecret(text: string, source: 'link' | 'form'): void {
  const [, encoded] = text.split('#token=');
  const given = encoded === undefined ? text.trim() : decoded(encoded.trim());
  // No secret has other characters, and a header cannot carry all of them.
  offered = { text: given.replace(/[^\x21-\x7e]/g, '?'), source };
}

/** Call it when the server has accepted a secret. */
export function acceptSecret(sent: Secret): void {
  refused = undefined;
  if (sent !== offered) return;
  store(key, sent.text);
  offered = undefined;
}

/** Call it when the server has refused a secret. Returns why the page has none that works. */
export function refuseSecret(sent: Secret): string {
  if (sent === offered) [offered, refused] = [undefined, sent.source];
  if (refused === 'form') return 'The secret that you entered is wrong';
  if (refused === 'link') return 'The secret in this link is outdated or incomplete';
  return sent.text === '' ? 'This page needs its secret' : 'The secret of this page is outdated';
}

/** Sends this secret no more. */
export function dropSecret(sent: Secret): void {
  if (sent === offered) offered = undefined;
  else if (sent.source === 'storage' && sent.text !== '') store(key, '');
}

/** Takes a secret out of the address bar. Returns whether there was one. */
export function takeSecretFromAddress(): boolean {
  if (!location.hash.startsWith('#token=')) return false;
  offerSecret(location.hash, 'link');
  history.replaceState(null, '', `${location.pathname}${location.search}`);
  return true;
}
