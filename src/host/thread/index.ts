/**
 * The option `thread`: starts a worker thread that runs a node or connection, and stands for that in the thread of the
 * application. `worker` is the program of the thread, and `link` has what both sides use.
 */

export { ThreadHost } from './thread-host.ts';
