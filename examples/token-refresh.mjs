// Many callers find that an access token has expired, and one refreshes it. The token is a secret, so it goes into the
// application's own store and the work returns nothing. A node and a client stand for two processes.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Holdfast } from 'holdfast';
import { createFence } from 'holdfast/fencing';

const directory = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
const node = await Holdfast.open({ dataDir: join(directory, 'data'), listen: '127.0.0.1:0' });
const client = await Holdfast.connect({ endpoints: node.status().members.map(({ address }) => address) });

// These stand for your database, with a fenced write, and for the server that issues tokens.
const store = { token: 'expired', expiresAt: 0, fence: createFence() };
let refreshes = 0;
const issueToken = async () => ({ token: `secret-${++refreshes}`, expiresAt: Date.now() + 3_600_000 });
let failsOnce = true;

async function refresh({ fencingToken }) {
  // The work can run again after it has had its effect, so it looks first.
  if (store.expiresAt > Date.now()) return;
  const issued = await issueToken();
  store.fence.admit('token', fencingToken);
  Object.assign(store, issued);
  if (!failsOnce) return;
  failsOnce = false;
  throw new Error('the first runner fails after its write');
}

async function accessToken(provider) {
  if (store.expiresAt <= Date.now()) await provider.singleFlight('token/billing', refresh, { timeout: 30_000 });
  return store.token;
}

const calls = await Promise.allSettled(Array.from({ length: 20 }, (_, at) => accessToken(at % 2 ? node : client)));
const served = calls.filter(({ value }) => value === 'secret-1').length;
console.log(`${refreshes} refresh served ${served} callers`); // 1 refresh served 19 callers
if (refreshes !== 1 || served !== 19) process.exitCode = 1;
await client.close();
await node.close();
await rm(directory, { recursive: true });
