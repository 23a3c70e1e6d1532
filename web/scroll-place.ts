import { listAddress } from './address.ts';

/** Where the page was when it was unloaded, and where the first page was when a lock was opened. */
const keys = { page: `holdfast-place ${location.pathname}`, list: `holdfast-list-place ${location.pathname}` };

interface Place {
  readonly address: string;
  readonly top: number;
}

/** Where the page was before, until it is there again or the user has moved on. */
let wanted: Place | undefined;

/** What is to be at the top instead. */
let wantedPart: Element | undefined;

/** Remembers how far the page is scrolled. A browser cannot restore that, because the page is empty when it has loaded. */
export function keepScrollPlace(): void {
  const [arrival] = performance.getEntriesByType('navigation');
  if (arrival instanceof PerformanceNavigationTiming && arrival.type !== 'navigate') wanted = storedPlace(keys.page);
  for (const type of ['wheel', 'pointerdown', 'keydown']) addEventListener(type, forget, { passive: true });
  addEventListener('pagehide', () => storePlace(keys.page, wanted ?? { address: location.hash, top: scrollY }));
}

/** Call it when a link leads from the first page to a lock. */
export const leaveList = (): void => storePlace(keys.list, { address: listAddress(), top: scrollY });

/** Call it when the first page is back. The lock may have been reloaded in between. */
export function returnToList(): void {
  const place = storedPlace(keys.list);
  if (place?.address === listAddress()) wanted = { address: location.hash, top: place.top };
}

/** Brings this part to the top, now and again when the parts above it have their content. */
export function scrollToWhenLoaded(part: Element): void {
  part.scrollIntoView();
  wantedPart = part;
}

/** Call it when the page has its content. It scrolls at most once. */
export function returnToScrollPlace(): void {
  if (wantedPart !== undefined) wantedPart.scrollIntoView();
  else if (wanted?.address === location.hash) scrollTo(0, wanted.top);
  wantedPart = undefined;
  forget();
}

function forget(): void {
  wanted = undefined;
}

function storedPlace(key: string): Place | undefined {
  try {
    return (JSON.parse(sessionStorage.getItem(key) ?? 'null') as Place | null) ?? undefined;
  } catch {
    return undefined;
  }
}

function storePlace(key: string, place: Place): void {
  try {
    sessionStorage.setItem(key, JSON.stringify(place));
  } catch {
    // A browser that refuses storage begins at the top.
  }
}
