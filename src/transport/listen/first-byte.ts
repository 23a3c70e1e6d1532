import type { Socket } from 'node:net';

/** Calls `decide` with the first byte that arrives. The byte stays in the stream. */
export function peekByte(socket: Socket, decide: (byte: number | undefined) => void): void {
  const read = (): void => {
    const bytes: Buffer | null = socket.read();
    if (bytes === null) {
      if (!socket.readableEnded && !socket.destroyed) socket.once('readable', read);
      return;
    }
    socket.unshift(bytes);
    decide(bytes[0]);
  };
  socket.once('readable', read);
}
