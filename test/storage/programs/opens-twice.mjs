import { readFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { fileURLToPath, pathToFileURL } from 'node:url';
import vm from 'node:vm';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';

/**
 * Does to a data directory what each line of its input says, and tells what came of it. `open`: this thread opens it;
 * `write`: and writes; `thread`: a worker thread opens it as well; `terminate`: that thread ends with its store open;
 * `race`: four threads open it at the same time; `context`: code in a context of its own does; `copy`: that of another copy of the package;
 * `backup`: this process copies the files while its store is open.
 */
const [modulePath, dataDir, copyPath] = isMainThread ? process.argv.slice(2) : workerData;

const asked = (call) =>
  new Promise((resolve) =>
    call((outcome) => resolve(outcome.ok ? 'ok' : `${outcome.error.code} ${outcome.error.message}`)),
  );

let store;
async function openBy({ LevelDbStore }) {
  const opened = new LevelDbStore({ dataDir, nodeId: 'n1' });
  const reply = await asked((done) => opened.open(() => undefined, done));
  if (reply === 'ok') store = opened;
  return reply;
}

const workers = [];
function openInThread() {
  const worker = new Worker(fileURLToPath(import.meta.url), { workerData: [modulePath, dataDir, copyPath] });
  workers.push(worker);
  return new Promise((resolve, reject) => worker.once('message', resolve).once('error', reject));
}

/** The package's own files run in the context; what they depend on, and Node itself, stay outside, as under Jest. */
async function inContext() {
  const context = vm.createContext({
    ...globalThis,
    process,
    Buffer,
    Uint8Array,
    ArrayBuffer,
    setTimeout,
    performance,
  });
  const modules = new Map();
  const load = async (url) => {
    if (url.startsWith('file:') && !url.includes('/node_modules/')) {
      return new vm.SourceTextModule(readFileSync(fileURLToPath(url), 'utf8'), { context, identifier: url });
    }
    const all = await import(url);
    const names = Object.keys(all);
    const fill = function () {
      for (const name of names) this.setExport(name, all[name]);
    };
    return new vm.SyntheticModule(names, fill, { context, identifier: url });
  };
  const once = (url) => {
    if (!modules.has(url)) modules.set(url, load(url));
    return modules.get(url);
  };
  const main = await once(pathToFileURL(modulePath).href);
  await main.link((specifier, from) => {
    if (specifier.startsWith('.')) return once(new URL(specifier, from.identifier).href);
    const found = createRequire(from.identifier).resolve(specifier);
    return once(found.startsWith('/') ? pathToFileURL(found).href : found);
  });
  await main.evaluate();
  return main.namespace;
}

const none = { hardState: undefined, install: undefined, base: undefined, truncateFrom: undefined, entries: [] };
const genesis = {
  clusterId: 'c',
  configuration: { voters: [{ id: 'n1/1', address: 'x:1' }], outgoing: [], learners: [] },
};
let term = 0;

const steps = {
  open: async () => {
    const reply = await openBy(await import(modulePath));
    return reply === 'ok' ? await asked((done) => store.form(genesis, done)) : reply;
  },
  write: () => {
    term += 1;
    return asked((done) => store.write({ ...none, hardState: { term, votedFor: undefined } }, done));
  },
  thread: openInThread,
  terminate: async () => {
    for (const worker of workers.splice(0)) await worker.terminate();
    return 'ok';
  },
  race: async () => {
    const replies = await Promise.all([1, 2, 3, 4].map(openInThread));
    return replies
      .map((one) => one.split(' ', 1)[0])
      .sort()
      .join(' ');
  },
  context: async () => await openBy(await inContext()),
  copy: async () => await openBy(await import(copyPath)),
  backup: async () => {
    await cp(dataDir, `${dataDir}-backup`, { recursive: true });
    return 'ok';
  },
};

if (isMainThread) {
  for await (const step of createInterface(process.stdin)) process.stdout.write(`${await steps[step]()}\n`);
} else {
  parentPort.postMessage(await openBy(await import(modulePath)));
  setInterval(() => undefined, 1_000);
}
