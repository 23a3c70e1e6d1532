// Connects to a node, and answers each message of its parent.
import { systemClock } from '../../../dist/unbundled/src/platform/index.js';
import { GrpcTransport } from '../../../dist/unbundled/src/transport/index.js';

const [address] = process.argv.slice(2);
const hello = {
  clusterId: 'c1',
  nodeId: 'b',
  incarnation: 'b'.repeat(32),
  run: 1,
  boot: 'b1',
  configIndex: 0,
  membersHash: '',
  address: '',
  genesis: [],
};

const transport = new GrpcTransport({
  listen: undefined,
  selfNodeId: 'b',
  handlers: {
    hello: () => hello,
    judge: () => undefined,
    receive: () => undefined,
    inquiry() {},
    linkUp: () => process.send('linked'),
    linkDown: () => undefined,
    refused: () => undefined,
  },
  clock: systemClock,
  insecure: false,
});
transport.setPeers([{ nodeId: 'a', address }]);

process.on('message', (text) => process.send(text));
