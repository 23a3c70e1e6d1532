/** The data directory of a node: its identity, its log and its lock table, verified at each start. */

export type { After } from './after.ts';
export { chainOf } from './chain.ts';
export { addChunk, noChunks } from './chunk.ts';
export { copyDataDir } from './copy-data-dir.ts';
export type { DirectoryLock } from './directory-lock.ts';
export { StorageError, type StorageErrorCode } from './errors.ts';
export { LevelStore } from './level-store.ts';
export type { LevelStoreOptions } from './level-store-options.ts';
export { lockDataDir } from './lock-data-dir.ts';
export { type MemberData, memberDataIn } from './member-data.ts';
export {
  MemoryDisk,
  type MemoryFault,
  type MemoryImage,
  type MemoryLog,
  type MemoryRows,
  type MemoryTable,
  type MemoryWrite,
  type MemoryWriteKind,
} from './memory-disk.ts';
export { MemoryStore, type MemoryStoreOptions } from './memory-store.ts';
export { networkFileSystem } from './network-file-system.ts';
export { resetDataDir } from './quarantine.ts';
export * from './store.ts';
