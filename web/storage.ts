/** Stands in for the storage of a browser that is set to refuse it. Values then last as long as the page. */
const inMemory = new Map<string, string>();

/** What the browser remembers for this origin, which includes the port. */
export function stored(key: string): string | undefined {
  try {
    return inMemory.get(key) ?? localStorage.getItem(key) ?? undefined;
  } catch {
    return undefined;
  }
}

export function store(key: string, value: string): void {
  try {
    localStorage.setItem(key, value);
  } catch {
    inMemory.set(key, value);
  }
}
