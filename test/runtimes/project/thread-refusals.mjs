// Prints why a node and a client with `thread: true` do not start, and the files that are in `FOLDER` afterwards. The
// client connects to `ENDPOINT`.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Holdfast } from 'holdfast';

const folder = process.env.FOLDER;
const reasonOf = (opening) => opening.then((provider) => provider.close(), String);

const node = await reasonOf(Holdfast.open({ dataDir: join(folder, 'data'), thread: true }));
const client = await reasonOf(
  Holdfast.connect({ endpoints: [process.env.ENDPOINT], readyTimeout: 2_000, thread: true }),
);
console.log(JSON.stringify({ node, client, files: readdirSync(folder) }));
