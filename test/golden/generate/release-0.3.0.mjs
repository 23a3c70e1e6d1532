import { join } from 'node:path';
import { exportsOf } from './modules.mjs';
import { clustersOf, forwardHandlers, restore } from './release-0.2.0.mjs';
import { tellAtLevel5 } from './story.mjs';
import { bulkFrames } from './values-0.2.0.mjs';
import { further } from './values-0.3.0.mjs';

export async function releaseIn(root, firstPort = 17_430) {
  const api = await exportsOf(join(root, 'dist'), ['src/index']);
  const code = await exportsOf(join(root, 'dist/unbundled'), [
    'raft/index',
    'storage/index',
    'src/platform/index',
    'src/commands/index',
    'src/table/index',
    'src/protocol/index',
    'src/api/partitions/claims',
    'src/transport/index',
    'src/transport/clients/connect-client',
    'src/transport/codec/msgpack',
    'src/transport/codec/raft-messages',
    'src/transport/codec/handshake',
    'src/transport/codec/frame-codec',
    'src/transport/codec/headers',
    'src/transport/bulk/frames',
    'src/transport/bulk/compact-frames',
    'src/node/state/table-loader',
    'src/node/state/batch-codec',
    'src/node/state/row-codec',
    'src/node/forwarding/forwarder',
    'src/node/snapshots/sender',
    'src/node/snapshots/receiver',
  ]);
  class Forwarder extends code.Forwarder {
    sendReplace(to, nodeId, done) {
      this.sendAdmin(to, { kind: 'replace', nodeId }, done);
    }
  }
  return {
    level: 5,
    api,
    code: {
      ...code,
      LevelStore: code.LevelDbStore,
      encodeMessage: (message) => code.encodeValue(code.messageToValue(message)),
      connectClient: (options) => code.connectClient({ ...options, hello: { ...options.hello, levels: code.knownLevels } }),
    },
    clusters: clustersOf(api.Holdfast, firstPort, tellAtLevel5),
    restore: (node) => restore(node, root, code),
    forwarder: (transport, handlers) => new Forwarder(transport, code.systemClock, withReplace(forwardHandlers(handlers))),
    further,
    bulkFrames: () => bulkFrames(code),
  };
}

/** This release has one handler for all requests of an administrator. */
const withReplace = (handlers) => ({
  ...handlers,
  administer: (request, done) =>
    request.kind === 'replace' ? handlers.replace(request.nodeId, done) : handlers.administer(request, done),
});
