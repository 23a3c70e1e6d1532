const key = `holdfast-place ${location.pathname}`;

interface Place {
  readonly address: string;
  readonly top: number;
}

/** Where the page was before a reload, until it is there again or the user has moved on. */
let wanted: Place | undefined;

/** Remembers how far the page is scrolled. A browser cannot restore that, because the page is empty when it has loaded. */
export function keepScrollPlace(): void {
  const [arrival] = performance.getEntriesByType('navigation');
  if (arrival instanceof PerformanceNavigationTiming && arrival.type !== 'navigate') wanted = storedPlace();
  for (const type of ['wheel', 'pointerdown', 'keydown']) addEventListener(type, forget, { once: true, passive: true });
  addEventListener('pagehide', () => storePlace(wanted ?? { address: location.hash, top: scrollY }));
}

/** Call it when the page has its content. It scrolls at most once. */
export function returnToScrollPlace(): void {
  if (wanted?.address === location.hash) scrollTo(0, wanted.top);
  forget();
}

function forget(): void {
  wanted = undefined;
}

function storedPlace(): Place | undefined {
  try {
    return (JSON.parse(sessionStorage.getItem(key) ?? 'null') as Place | null) ?? undefined;
  } catch {
    return undefined;
  }
}

function storePlace(place: Place): void {
  try {
    sessionStorage.setItem(key, JSON.stringify(place));
  } catch {
    // A browser that refuses storage begins at the top.
  }
}
