// One node of the release in a process of its own, with a lock of its own. Its options come as JSON.
import { existsSync } from 'node:fs';
import { release, target } from './release.mjs';

const options = JSON.parse(target);
const isNew = !existsSync(options.dataDir);
const node = await release.api.Holdfast.open(options);
process.once('SIGTERM', () => void node.close().then(() => process.exit(0)));
if (isNew && options.sealed) await release.restore(node);
if (isNew && options.join === 'auto') await release.joined?.(node, options);
// The sessions of a fleet outlast a restart by some seconds, so its answers would depend on the time.
if (options.join !== 'auto') await node.acquireLock(`embedded/${node.status().nodeId}/${node.status().appliedIndex}`);
console.log('ready');
