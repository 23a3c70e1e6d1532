import { expect, it } from 'vitest';
import { discovererOf } from '../../../src/host/auto-join/index.ts';
import type { Logger } from '../../../src/platform/index.ts';
import { NodeClock, VirtualTime } from '../../../src/testing/index.ts';

/** What discovery answers, and what it logs. */
async function answerOf(source: Parameters<typeof discovererOf>[0]): Promise<readonly [readonly string[], string]> {
  const time = new VirtualTime();
  const messages: string[] = [];
  const note = (context: object): void => void messages.push(JSON.stringify(context));
  const logger: Logger = { debug: note, info: note, warn: note, error: note };
  const discover = discovererOf(source, { clock: new NodeClock(time), logger });
  let found: readonly string[] | undefined;
  discover((addresses) => {
    found = addresses;
  });
  await new Promise((resolve) => setImmediate(resolve));
  time.advance(10_000);
  if (found === undefined) throw new Error('no answer');
  return [found, messages.join(' ')];
}

it.each<[string, Parameters<typeof discovererOf>[0], readonly string[], string]>([
  ['two addresses', () => ['10.0.0.1:7400', 'h:1'], ['10.0.0.1:7400', 'h:1'], ''],
  ['nothing', async () => [], [], 'the answer is empty'],
  ['partly nonsense', () => ['10.0.0.1:7400', 'nonsense'], ['10.0.0.1:7400'], 'not all answers are host:port'],
  ['no array', () => 'h:1' as never, [], 'not an array of addresses'],
  ['an error', () => Promise.reject(new Error('the name server is down')), [], 'the name server is down'],
  ['nothing at all', () => new Promise(() => {}), [], 'no answer within 5000 ms'],
])('an answer of discovery can be %s, and is never more than a hint', async (_name, source, addresses, text) => {
  const [found, messages] = await answerOf(source);

  expect(found).toEqual(addresses);
  expect(messages).toContain(text);
});
