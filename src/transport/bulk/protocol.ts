import type { Metadata } from '@grpc/grpc-js';

/** The application protocol of bulk connections under TLS (ALPN). */
export const bulkProtocol = 'holdfast-bulk/1';

/** Nodes that accept bulk connections say so in the headers of the control stream. Others ignore the header. */
const header = 'holdfast-bulk';
const version = '1';

export const announceBulk = (headers: Metadata): void => headers.set(header, version);

export const isBulkAnnounced = (headers: Metadata): boolean => headers.get(header)[0] === version;
