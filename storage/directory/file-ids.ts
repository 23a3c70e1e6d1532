/** The device and inode of a file, or why they are unknown. */
export type FileId = string | Error;

/** An id is written as `device:inode`. */
export const inodeOf = (id: string): string => id.slice(id.indexOf(':') + 1);

/** Identifies each of these files, without opening it. */
export type FileIdReader = (paths: readonly string[]) => Promise<readonly FileId[]>;

/** Asks for one file after the other, so that a hanging file system blocks only one thread. */
export function oneFileAtATime(idOf: (path: string) => Promise<string>): FileIdReader {
  return async (paths) => {
    const ids: FileId[] = [];
    for (const path of paths) ids.push(await idOf(path).catch((error: Error) => error));
    return ids;
  };
}
