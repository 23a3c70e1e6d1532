/** What the first page shows. It is kept in the fragment of the address, so that reloads, links and Back keep it. */
export interface ListState {
  /** The search for locks. */
  readonly prefix: string;
  /** Whether only locks with waiters are listed. */
  readonly waiting: boolean;
  /** The last name of each page before this one. */
  readonly after: readonly string[];
  /** The search for sessions. */
  readonly sessions: string;
}

/** The address of the page of a lock. */
export const lockAddress = (name: string): string => `#/lock/${encodeURIComponent(name)}`;

/** The lock that the address names; undefined on the first page. */
export function lockInAddress(): string | undefined {
  const [, name] = /^#\/lock\/(.+)$/.exec(location.hash) ?? [];
  return name === undefined ? undefined : decoded(name);
}

export function listInAddress(): ListState {
  const query = new URLSearchParams(location.hash.startsWith('#/?') ? location.hash.slice(3) : '');
  return {
    prefix: query.get('prefix') ?? '',
    waiting: query.has('waiting'),
    after: query.getAll('after'),
    sessions: query.get('sessions') ?? '',
  };
}

/** The address of the first page, with this change. */
export function listAddress(change: Partial<ListState> = {}): string {
  const { prefix, waiting, after, sessions } = { ...listInAddress(), ...change };
  const pairs = [
    ['prefix', prefix],
    ['waiting', waiting ? '1' : ''],
    ...after.map((name) => ['after', name]),
    ['sessions', sessions],
  ];
  const query = String(new URLSearchParams(pairs.filter(([, value]) => value !== '')));
  return query === '' ? '#/' : `#/?${query}`;
}

/** Changes the address without a step for Back. */
export const amendAddress = (change: Partial<ListState>): void => history.replaceState(null, '', listAddress(change));

/** People also type addresses, without encoding them. */
export function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
