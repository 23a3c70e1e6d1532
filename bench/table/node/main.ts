import { libraryAt } from '../../adapters/holdfast.ts';
import { nowMs } from '../../clock.ts';
import { answerCommands, endWithParent } from '../../processes/answer-commands.ts';
import { lineLogger } from '../../sick/line-logger.ts';
import type { NodeAnswers, NodeCommands, NodeSettings } from './messages.ts';
import { TurnWatch } from './turn-watch.ts';

// An embedded node that measures its turns and its heap.

endWithParent();
const { root, ...options }: NodeSettings = JSON.parse(process.argv[2] ?? '{}');
const { Holdfast } = await libraryAt(root);
let snapshots = 0;
const logger = lineLogger('info', (line) => {
  if (line.includes('a snapshot was installed')) snapshots += 1;
});
const node = await Holdfast.open({ ...options, listen: options.members[options.nodeId], logger, waitForLeader: false });
// After the modules are loaded, which has nothing to do with the table, and before a snapshot can arrive.
const turns = options.thread ? undefined : new TurnWatch();
const grant = (): Promise<number> => node.createLock(`first/${options.nodeId}`).use(nowMs);
await grant();

answerCommands<NodeCommands, NodeAnswers>({
  status: async () => {
    const { role, term, appliedIndex } = node.status();
    return { isLeader: role === 'leader', term, appliedIndex, snapshots };
  },
  turn: async () => (await turns?.takeLongestMs()) ?? 0,
  heap: async () => {
    globalThis.gc?.();
    return process.memoryUsage().heapUsed;
  },
  backup: async () => {
    let lines = 0;
    for await (const _ of node.backup()) lines += 1;
    return lines;
  },
  grant,
});
