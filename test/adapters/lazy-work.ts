import { Readable } from 'node:stream';
import { latch } from './latch.ts';

/** Work that begins when it is read, yields `a`, pauses until the test lets it go on, and yields `b`. */
export function pausingWork() {
  const [paused, resumed] = [latch(), latch()];
  async function* chunks(): AsyncGenerator<Buffer> {
    yield Buffer.from('a');
    paused.open();
    await resumed.opened;
    yield Buffer.from('b');
  }
  return { chunks, paused: paused.opened, resume: resumed.open };
}

/** A web stream whose `cancel` waits for the generator. */
export const webStreamOf = (chunks: AsyncGenerator<Buffer>): ReadableStream =>
  new ReadableStream(
    {
      pull: async (controller) => {
        const step = await chunks.next();
        if (step.done === true) controller.close();
        else if (controller.desiredSize !== null) controller.enqueue(step.value);
      },
      cancel: async () => void (await chunks.return(undefined)),
    },
    { highWaterMark: 0 },
  );

/** The bodies that both frameworks send. */
export const bodies: readonly (readonly [string, (chunks: AsyncGenerator<Buffer>) => unknown])[] = [
  ['a stream', (chunks) => Readable.from(chunks)],
  ['a web stream', webStreamOf],
  ['a Response', (chunks) => new Response(webStreamOf(chunks))],
];
