import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Serial, SerialMap } from '../../../src/table/index.ts';

it('a SerialMap behaves like a Map, also for an iteration during which keys come and go', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('add', 'add', 'oldest', 'newest', 'next'), { minLength: 30 }), (steps) => {
      const [map, model] = [new SerialMap<Serial, number>(), new Map<Serial, number>()];
      const [keys, modelKeys] = [map.keys(), model.keys()];
      for (const [at, step] of steps.entries()) {
        const fresh = { serial: 1_000 * at };
        const known = [...model.keys()].at(step === 'oldest' ? 0 : -1) ?? fresh;
        if (step === 'add') for (const each of [map, model]) each.set(fresh, at);
        else if (step === 'next') expect(keys.next().value).toBe(modelKeys.next().value);
        else expect(map.delete(known)).toBe(model.delete(known));
        expect([map.has(known), map.get(known)]).toEqual([model.has(known), model.get(known)]);
      }
    }),
  );
});
