// Three workers share a list of invoices. Each invoice is sent once, and nobody waits for an invoice that another worker
// has. Nodes of a test cluster stand for three processes; `invoices` stands for your database.
import { createTestCluster } from 'holdfast/testing';

const cluster = await createTestCluster();
const invoices = new Map(Array.from({ length: 12 }, (_, id) => [id, { sentBy: [] }]));
const open = () => [...invoices].filter(([, { sentBy }]) => sentBy.length === 0).map(([id]) => id);

async function work(name, locks) {
  while (open().length > 0) {
    for (const id of open()) {
      try {
        await locks.createLock(`invoices/${id}`).use({ maxQueueLength: 0 }, () => {
          // Look again: it may have been sent between the look at the list and the lock.
          if (open().includes(id)) invoices.get(id).sentBy.push(name);
        });
      } catch (error) {
        if (error.code !== 'QUEUE_FULL') throw error; // Otherwise another worker has it.
      }
    }
  }
}

await Promise.all(cluster.nodeIds.map((id) => work(id, cluster.node(id))));
console.log([...invoices].map(([id, { sentBy }]) => `${id}: ${sentBy}`).join(', '));
if ([...invoices.values()].some(({ sentBy }) => sentBy.length !== 1)) process.exitCode = 1;
await cluster.close();
