// A loader that hands the sources to Jazzer.js as JavaScript. It would leave TypeScript without instrumentation.
import { stripTypeScriptTypes } from 'node:module';

export async function load(url, context, nextLoad) {
  const loaded = await nextLoad(url, context);
  if (loaded.format !== 'module-typescript') return loaded;
  return { format: 'module', source: stripTypeScriptTypes(String(loaded.source)) };
}
