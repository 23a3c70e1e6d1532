import type { Mutant } from '../mutant.ts';

const fastify = { tests: ['test/adapters/fastify-answers.real.test.ts'] };
const nest = { tests: ['test/adapters/nestjs-locks.real.test.ts'] };

/** Bugs of the adapters for frameworks. */
export const adapterMutants: readonly Mutant[] = [
  {
    id: 'adapter-guesses-argument',
    guard: 'a lock name is refused if another argument could be meant',
    in: 'callValues',
    find: 'if (!given.some(isRival))',
    plant: 'if (!given.slice(0, 0).some(isRival))',
    killer: nest,
  },
  {
    id: 'adapter-frees-lazy-result',
    guard: 'the lazy result of a method keeps its lock',
    in: 'callUnderLock',
    find: '  await lazy.ended;\n',
    plant: '',
    killer: nest,
  },
  {
    id: 'adapter-frees-stream',
    guard: 'a stream keeps the lock of its route after the client has left',
    in: 'WatchedAnswer',
    find: '      await lazy.ended;\n',
    plant: '',
    killer: fastify,
  },
  {
    id: 'adapter-answers-after-loss',
    guard: 'a handler that has lost its lock cannot send a success',
    in: 'runHandler',
    find: 'return loss === undefined ? payload : asAnswer(loss);',
    plant: 'return loss === undefined ? payload : [payload][0];',
    killer: fastify,
  },
];
