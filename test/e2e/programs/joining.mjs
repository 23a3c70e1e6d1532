// A process of a fleet with `join: 'auto'`, which takes a lock again and again. Prints one JSON line for each change of its
// role, each grant and each log line. Arguments: its options as JSON, and its longest pause in milliseconds.
import { Holdfast } from 'holdfast';

const say = (line) => console.log(JSON.stringify({ at: Date.now(), ...line }));
const options = JSON.parse(process.argv[2]);
const log = ({ reason = '' }, text) => say({ log: `${text} ${reason}` });
const logger = { debug: () => {}, info: log, warn: log, error: log };
const provider = await Holdfast.open({ join: 'auto', insecure: false, logger, ...options, readyTimeout: 600_000 });
provider.on('role', (role) => say({ role }));
say({ role: provider.role });

let isOver = false;
process.once('SIGTERM', async () => {
  isOver = true;
  await provider.close();
  process.exit(0);
});

while (!isOver) {
  let handle;
  try {
    handle = await provider.acquireLock('work', { timeout: 60_000 });
    const { clusterId } = await provider.status();
    // The time comes first: a lock that is held afterwards was held then.
    const at = Date.now();
    if (handle.isHeld) say({ at, token: handle.fencingToken, clusterId });
    await handle.release();
    await new Promise((resolve) => setTimeout(resolve, Math.random() * Number(process.argv[3])));
  } catch (error) {
    if (!isOver) say({ error: error.code ?? error.message });
    await handle?.release().catch(() => undefined);
  }
}
