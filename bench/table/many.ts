/** Makes `count` calls, in batches of `width`. */
export async function many(count: number, width: number, call: (at: number) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < count; from += width) {
    await Promise.all(Array.from({ length: Math.min(width, count - from) }, (_, at) => call(from + at)));
  }
}
