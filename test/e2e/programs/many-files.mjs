// An application with a node and all listeners that a node can have. It opens as many files as each input line says.
import { openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Holdfast } from 'holdfast';
import { serveUi } from 'holdfast/dashboard';

const { ui, ...options } = JSON.parse(process.argv[2]);
const quiet = () => undefined;
const logger = { debug: quiet, info: quiet, warn: quiet, error: console.error };
const node = await Holdfast.open({ ...options, logger });
await serveUi(node, { listen: ui });
node.whenFailed().then(() => process.exit(1));
console.log('ready');
for await (const line of createInterface({ input: process.stdin })) {
  for (let count = 0; count < Number(line); count += 1) openSync(import.meta.filename);
  console.log('opened');
}
