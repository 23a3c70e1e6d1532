/** The types that a message body can contain. The codec limits depth and size; the receiver checks the meaning. */
export type Value = undefined | null | boolean | number | string | Uint8Array | readonly Value[];

/** The result of decoding bytes from another process. `bad` describes the mistake. */
export type Decoded<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly bad: string };
