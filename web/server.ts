import { ownAnswerHeader, type Refusal } from '../src/dashboard/answers.ts';
import { acceptSecret, dropSecret, refuseSecret, secret } from './secret.ts';

/** The server refused a request, or did not answer. The message is a sentence without its full stop. */
export class ServerError extends Error {
  /** `cluster`: the server works, but gets no answer itself. `permission`: it is not allowed what was asked. */
  readonly kind: 'silence' | 'secret' | 'login' | 'cluster' | 'permission' | 'refusal';

  constructor(kind: ServerError['kind'], message: string) {
    super(message.charAt(0).toUpperCase() + message.slice(1).replace(/\.$/, ''));
    this.kind = kind;
  }
}

export const asServerError = (error: unknown): ServerError =>
  error instanceof ServerError ? error : new ServerError('refusal', String(error));

export const noAnswer = 'The server of this page does not answer';

const timeoutMs = 15_000;

/** Asks the server. Rejects with a `ServerError`. */
export const ask = <T>(
  question: string,
  parameters: Readonly<Record<string, string>> = {},
  signal: AbortSignal | null = null,
): Promise<T> => answerTo<T>(`api/${question}?${new URLSearchParams(parameters)}`, { signal }, noAnswer);

/** Asks the server for a change. Rejects with a `ServerError`. */
export const change = <T>(operation: string, body: object): Promise<T> =>
  answerTo<T>(
    `operate/${operation}`,
    { method: 'POST', body: JSON.stringify(body) },
    'No confirmation came. The change may have happened, or may still',
  );

/** Whether the server sends the headers of a file within `msMax` milliseconds. That costs it nothing. */
export const isReachable = (msMax: number): Promise<boolean> =>
  fetch('icon.svg', { method: 'HEAD', redirect: 'manual', signal: AbortSignal.timeout(msMax) }).then(
    ({ status }) => status < 500,
    () => false,
  );

async function answerTo<T>(address: string, request: RequestInit, silence: string): Promise<T> {
  const sent = secret();
  const headers = {
    accept: 'application/json',
    ...(request.body !== undefined && { 'content-type': 'application/json' }),
    ...(sent.text !== '' && { authorization: `Basic ${btoa(`:${sent.text}`)}` }),
  };
  const signal = AbortSignal.any([AbortSignal.timeout(timeoutMs), ...(request.signal ? [request.signal] : [])]);
  // A redirect leads to a login, often of another origin, and following it would look like a failure of the network.
  const response = await fetch(address, { ...request, headers, signal, redirect: 'manual' }).catch(() => undefined);
  if (response === undefined) throw new ServerError('silence', silence);
  const { status } = response;
  if (!response.headers.has(ownAnswerHeader)) {
    // A secret from a wrong link would hide the password of a login for ever.
    if (status === 401) dropSecret(sent);
    throw errorOfStranger(status, silence);
  }
  if (status === 401) {
    const cause = refuseSecret(sent);
    // The stored secret may still work.
    if (sent.source !== 'storage' && secret().text !== '') return await answerTo(address, request, silence);
    throw new ServerError('secret', cause);
  }
  acceptSecret(sent);
  const answer: unknown = await response.json().catch(() => undefined);
  if (answer === undefined) throw new ServerError('silence', silence);
  if (response.ok) return answer as T;
  const kind = status === 503 ? 'cluster' : status === 403 ? 'permission' : 'refusal';
  throw new ServerError(kind, (answer as Refusal).error);
}

/** A login or a proxy has answered in place of the dashboard. Status 0 is a redirect. */
function errorOfStranger(status: number, silence: string): ServerError {
  if (status < 400 || status === 401 || status === 403) {
    return new ServerError('login', 'Your login has expired. Reload the page to log in again');
  }
  return new ServerError('silence', `${silence} (status ${status})`);
}
