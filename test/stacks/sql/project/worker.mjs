// A process that runs recipes. Argument: the address of a node. Each message asks for one deposit, and gets its outcome.
import { pathToFileURL } from 'node:url';
import { Holdfast } from 'holdfast';

const locks = await Holdfast.connect({ endpoints: [process.argv[2]], sessionTtl: 60_000 });
const recipes = new Map();
let loading = Promise.resolve();

/** A recipe reads its address while it is imported, so only one is imported at a time. */
function load(file, url) {
  if (!recipes.has(file)) {
    loading = loading.then(() => {
      process.env.DATABASE_URL = url;
      return import(pathToFileURL(file));
    });
    recipes.set(file, loading);
  }
  return recipes.get(file);
}

process.on('message', async ({ call, file, url, id, cents }) => {
  try {
    const { pay } = await load(file, url);
    await pay(locks, id, cents);
    process.send({ call, outcome: 'done' });
  } catch (error) {
    process.send({ call, outcome: `${error.code ?? error.name}: ${error.message}` });
  }
});
console.log('ready');
