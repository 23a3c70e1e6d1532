import { expect, it } from 'vitest';
import { depthOf, folders } from '../repo/folders.ts';
import { blocksOf, document } from './markdown.ts';

it('the architecture page shows every folder in the layer that its imports give it', () => {
  const [diagram] = blocksOf(document('docs/internals/architecture.md'));
  const layers = diagram?.code.split(/^(?=\d)/m) ?? [];

  const shown = layers.flatMap((layer) =>
    [...layer.matchAll(/^[\d ] +(\S+)/gm)].map(([, name]) => `${layer[0]} ${name}`),
  );

  expect(shown.sort()).toEqual(folders.map((folder) => `${depthOf(folder)} ${folder.name}`).sort());
});
