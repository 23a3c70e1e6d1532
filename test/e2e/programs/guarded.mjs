// Runs a command under a watchdog and a lease that the test holds in its hands. Argument: JSON of the run and `heldMs`.
import { SupervisedCommand } from '../../../dist/unbundled/src/cli/run/supervised-command.js';
import { WatchdogProcess } from '../../../dist/unbundled/src/cli/run/watchdog-process.js';
import { monotonicNow } from '../../../dist/unbundled/src/cli/watchdog/protocol.js';

const { heldMs, ...run } = JSON.parse(process.argv[2] ?? '{}');
const loss = new AbortController();
let heldUntil = monotonicNow() + heldMs;
const lease = {
  signal: loss.signal,
  get isHeld() {
    return !loss.signal.aborted && monotonicNow() < heldUntil;
  },
  remaining: () => heldUntil - monotonicNow(),
};

process.send({ kind: 'held', until: heldUntil });
const usual = { graceMs: 300, pollIntervalMs: 20, environment: process.env };
const guarded = new SupervisedCommand(lease, { ...usual, ...run }, new WatchdogProcess());
process.on('message', (order) => {
  if (order.kind === 'hold') {
    heldUntil = monotonicNow() + order.heldMs;
    process.send({ kind: 'held', until: heldUntil });
  }
  if (order.kind === 'lose') {
    process.send({ kind: 'losing', at: monotonicNow() });
    loss.abort();
  }
  if (order.kind === 'forward') guarded.forward(order.signal);
});
const end = await guarded.ended;
process.send({ kind: 'ended', end }, () => process.disconnect());
