// A locker for resumable uploads with tus: pass it as the option `locker` of `@tus/server`. One request owns an upload, so
// this needs ordinary locks and no leases. When a client resumes, its former request, which may hang, is asked to stop.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Holdfast } from 'holdfast';

const createLocker = (holdfast) => ({
  newLock(id) {
    let handle;
    return {
      async lock(signal, cancelRequest) {
        handle = await holdfast.acquireLock(`uploads/${id}`, { signal, timeout: 30_000 });
        handle.once('contended', () => cancelRequest());
        handle.once('lost', () => cancelRequest());
      },
      async unlock() {
        await handle?.release();
      },
    };
  },
});

const directory = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
const node = await Holdfast.open({ dataDir: join(directory, 'data') });
const locker = createLocker(node);

// This is what the server does for two requests of one upload.
const { signal } = new AbortController();
const [hung, resumed] = [locker.newLock('video'), locker.newLock('video')];
const story = [];
await hung.lock(signal, () => {
  story.push('the first request stops');
  return hung.unlock();
});
await resumed.lock(signal, () => story.push('the second request stops'));
story.push('the second request writes');
await resumed.unlock();

console.log(story.join('\n'));
assert.deepEqual(story, ['the first request stops', 'the second request writes']);

await node.close();
await rm(directory, { recursive: true });
