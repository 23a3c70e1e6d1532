import type { Metadata } from '@grpc/grpc-js';

/** The application protocol of bulk connections under TLS (ALPN). */
export const bulkProtocol = 'holdfast-bulk/1';

/** Nodes that accept bulk connections say so in the headers of the control stream. Others ignore the header. */
const header = 'holdfast-bulk';
const version = '1';

export const announceBulk = (headers: Metadata): void => headers.set(header, version);

export const isBulkAnnounced = (headers: Metadata): boolean => headers.get(header)[0] === version;

/** The body of `ping` and `alive` frames. Its lowest bit offers to read compact frames. Earlier versions ignore it. */
export const capabilities: Buffer = Buffer.of(1);

export const readsCompactFrames = (body: Buffer): boolean => ((body[0] ?? 0) & 1) === 1;
