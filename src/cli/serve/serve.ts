import { setTimeout as pause } from 'node:timers/promises';
import { convertProcessSignalToExitCode } from 'node:util';
import { type LoggerOptions, pino, stdSerializers, stdTimeFunctions } from 'pino';
import { shellPath } from '../../config/index.ts';
import { HoldfastNode } from '../../holdfast.ts';
import { dedicateProcess } from '../../host/embedded/index.ts';
import { codeOf, parseAddress } from '../../platform/index.ts';
import { stopSignals } from '../common/stop-signals.ts';
import type { NameOf } from '../common/typed-names.ts';
import { endBackgroundOutput, writeInBackground } from '../output/background-output.ts';
import type { BackgroundWriter } from '../output/background-writer.ts';
import { exitCodeFor, exitCodes, messageFor, usageFailure } from '../output/exit-codes.ts';
import { printError } from '../output/output.ts';
import { endProcess } from '../output/process-end.ts';
import { askHealth, healthUrl } from './health-request.ts';
import { NodeDashboard } from './node-dashboard.ts';
import { NodeOpener, type ServedProcess } from './node-opener.ts';
import { ServeReport } from './report.ts';
import type { ServeSettings } from './settings.ts';
import { startErrorText } from './start-error.ts';
import { SystemdNotifier } from './systemd-notifier.ts';
import { type NodeLog, TerminalLog } from './terminal-log.ts';

/**
 * Without `--close-timeout`, a node may take this many milliseconds to send very many clients away, before it closes. With the
 * time for that, it stays below the 30 s after which Kubernetes kills a pod by default.
 */
const dismissalMsMax = 20_000;

export interface ServeStyle {
  /** Prints JSON lines on a terminal as well, and nothing on standard error. */
  readonly json: boolean;
  /** For messages about wrong settings. */
  readonly nameOf: NameOf;
  /** Logged before the node starts. */
  readonly warnings: readonly string[];
}

/** Runs a node until a signal or a failure ends it, and returns the exit code. */
export async function serve(settings: ServeSettings, { json, nameOf, warnings }: ServeStyle): Promise<number> {
  const output = writeInBackground(1);
  if (process.stdout.isTTY && !json) {
    // A terminal can be paused by Ctrl+S. Writing through `output` does not wait for it.
    const log = new TerminalLog((text) => output.write(text), settings.logLevel);
    for (const warning of warnings) log.warn({}, warning);
    return await serving(settings, { logger: log, printMessage: (text) => log.tell(text), nameOf, isTerminal: true });
  }
  const printMessage = json ? () => undefined : printError;
  const logger = jsonLogger(settings, output);
  for (const warning of warnings) logger.warn({}, warning);
  return await serving(settings, { logger, printMessage, nameOf, isTerminal: false });
}

/**
 * Whether the node may take `dismissalMsMax` ahead of closing. One that is to leave may not: if its supervisor killed it
 * meanwhile, it would stay a member.
 */
export function mayStopSlowly({ closeTimeout, leaveOnStop }: ServeSettings): boolean {
  return closeTimeout === undefined && leaveOnStop !== true;
}

function jsonLogger(settings: ServeSettings, output: BackgroundWriter): NodeLog {
  const options: LoggerOptions = {
    level: settings.logLevel,
    base: { node: settings.nodeId, pid: process.pid },
    timestamp: stdTimeFunctions.isoTime,
    formatters: { level: (level) => ({ level }) },
    serializers: { err: loggedError },
  };
  return pino(options, output);
}

/** pino appends the message of each cause, which ours mostly contain already. The stack keeps all causes. */
function loggedError(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  return Object.assign(stdSerializers.err(error), { message: withNewCauses(error) });
}

function withNewCauses(error: Error): string {
  const seen = new Set<unknown>();
  let text = error.message;
  for (let { cause } = error; cause instanceof Error && !seen.has(cause); cause = cause.cause) {
    seen.add(cause);
    if (!text.includes(cause.message)) text += `: ${cause.message}`;
  }
  return text;
}

interface ServeOutput {
  /** Writes to standard output. */
  readonly logger: NodeLog;
  readonly printMessage: (text: string) => void;
  readonly nameOf: NameOf;
  /** Standard output is a terminal, and its reader a person. */
  readonly isTerminal: boolean;
}

async function serving(settings: ServeSettings, outputs: ServeOutput): Promise<number> {
  const { logger } = outputs;
  using _dedicated = dedicateProcess();
  const signals = new StopSignals(logger);
  let running: ServedProcess | undefined;
  // On a terminal the signal means that the terminal is closed, and ends the process.
  if (!process.stdin.isTTY && !stopSignals().includes('SIGHUP')) process.on('SIGHUP', () => void running?.reload());
  if (settings.join === 'auto' && settings.leaveOnStop) {
    throw usageFailure(
      '--leave-on-stop: cannot be used with --join auto, where founders stay and all others leave by themselves',
    );
  }
  const opener = new NodeOpener(settings, logger);
  const systemd = new SystemdNotifier({
    environment: process.env,
    isHealthy: () => isAlive(settings),
    warn: (err, message) => logger.warn({ err }, message),
  });
  for (let isFirst = true; ; isFirst = false) {
    await using dashboard = new NodeDashboard(settings, outputs);
    const opening = opener.open((host) => dashboard.showWaiting(host));
    const node = await Promise.race([opening, signals.first]).catch((error: unknown) =>
      refused(error, settings, outputs),
    );
    if (typeof node === 'number') return node;
    // The node has not joined the cluster yet, so there is no leadership to transfer. Its disk is in the same state as
    // after a crash.
    if (node === undefined) return 0;
    running = node;
    const closeViews = await openViews(node, dashboard, settings, outputs);
    if (isFirst) announceReady(systemd);
    const failure = await Promise.race([signals.first, node.whenFailed()]);
    if (failure === undefined) return await stop({ node, closeViews }, systemd, settings, outputs);
    if (!opener.mayReopenAfter(failure)) return await failed({ node, closeViews }, failure, settings, outputs);
    running = undefined;
    await closeViews();
    await node.close();
  }
}

/** A node that has been ready. */
interface Running {
  readonly node: ServedProcess;
  readonly closeViews: () => Promise<void>;
}

/** Shows the node in the dashboard, and says that the node is ready. Returns a function that ends the dashboard and the terminal's report. */
async function openViews(
  node: ServedProcess,
  dashboard: NodeDashboard,
  settings: ServeSettings,
  { logger, isTerminal }: ServeOutput,
): Promise<Running['closeViews']> {
  await dashboard.show(node);
  const report =
    isTerminal && node instanceof HoldfastNode
      ? new ServeReport(node, settings, (text) => logger.info({}, text))
      : undefined;
  if (report === undefined) logger.info({ status: await node.status() }, `node ${settings.nodeId} is ready`);
  return () => {
    report?.close();
    return dashboard.close();
  };
}

function announceReady(systemd: SystemdNotifier): void {
  void systemd.ready();
  // PM2 with `wait_ready`, and any other program that has forked this one, waits for this message.
  process.send?.('ready', undefined, undefined, () => undefined);
}

/** Closes the node after a stop signal, and returns the exit code. */
async function stop(
  running: Running,
  systemd: SystemdNotifier,
  settings: ServeSettings,
  outputs: ServeOutput,
): Promise<number> {
  const { node, closeViews } = running;
  const { logger } = outputs;
  const { nodeId, leaveOnStop } = settings;
  void systemd.stopping();
  const failure = await Promise.race([serveOn(node, settings, logger), node.whenFailed()]);
  if (failure !== undefined) return await failed(running, failure, settings, outputs);
  logger.info({}, `node ${nodeId} is handing over and closing; a second signal ends it at once`);
  await closeViews();
  if (mayStopSlowly(settings)) await node.dismissLargeCrowd(dismissalMsMax);
  await (node instanceof HoldfastNode ? node.close({ leave: leaveOnStop }) : node.close());
  await systemd.close();
  logger.info({}, `node ${nodeId} is closed`);
  return 0;
}

/** Reports why the node has stopped by itself, closes it, and returns the exit code. */
async function failed(
  { node, closeViews }: Running,
  failure: Error,
  { nodeId }: ServeSettings,
  { logger, printMessage, isTerminal }: ServeOutput,
): Promise<number> {
  if (!isTerminal) logger.fatal({ err: failure }, `node ${nodeId} has failed`);
  printMessage(messageFor(failure));
  await closeViews();
  await node.close();
  return codeForNode(failure);
}

/**
 * Serves for some more time after a stop signal. `/readyz` answers 503 meanwhile, so load balancers choose other nodes
 * before this one closes.
 */
async function serveOn(
  node: ServedProcess,
  { nodeId, drain: ms = 0 }: Pick<ServeSettings, 'nodeId' | 'drain'>,
  logger: NodeLog,
): Promise<void> {
  if (ms === 0) return;
  logger.info({}, `node ${nodeId} keeps serving for ${ms} ms, and /readyz answers 503`);
  node.drain();
  await pause(ms);
}

/** Time limit for the node's answer to its own health check. */
const aliveMsMax = 5_000;

/**
 * Whether `/livez` of this process answers 200. Without a known health port, the question alone shows that the event loop
 * is not blocked.
 */
async function isAlive({ healthListen }: ServeSettings): Promise<boolean> {
  const { address } = parseAddress(healthListen ?? '', 'lenient');
  if (address === undefined || address.port === 0) return true;
  const answer = await askHealth(healthUrl(address, 'livez'), aliveMsMax).catch(() => undefined);
  return answer?.code === 200;
}

/** Reports why the node cannot start, and returns the exit code. */
function refused(error: unknown, settings: ServeSettings, outputs: ServeOutput): number {
  const { logger, printMessage, nameOf, isTerminal } = outputs;
  // A wrong option is a mistake of the user, so it is logged without a stack trace.
  const context = codeOf(error) === 'INVALID_ARGUMENT' ? { reason: messageFor(error) } : { err: error };
  if (!isTerminal) logger.fatal(context, `node ${settings.nodeId} cannot start`);
  printMessage(startErrorText(error, settings, nameOf));
  if (codeOf(error) === 'QUARANTINED' && hasPeers(settings)) printMessage(recoveryHint(settings));
  return codeForNode(error);
}

/** For a node, `BACKEND` means that its own disk has failed. For a client, it means that a remote node has failed. */
const codeForNode = (error: unknown): number => (codeOf(error) === 'BACKEND' ? exitCodes.dataDir : exitCodeFor(error));

/** A single node has nobody to replace it. Its error names the steps. */
const hasPeers = ({ nodeId, members, join }: ServeSettings): boolean =>
  join === 'auto' || Object.keys(members ?? {}).some((id) => id !== nodeId);

function recoveryHint({ nodeId, dataDir, join }: ServeSettings): string {
  const steps = `keep this disk unless "holdfast status" shows that the other nodes have a leader. If they do, and no other process runs as ${nodeId}: holdfast wipe ${shellPath(dataDir)} --yes, start it again`;
  // A fleet replaces a blank member by itself.
  if (join === 'auto') return steps;
  return `${steps} with --join and the others in --members,\nthen holdfast replace ${nodeId} --endpoints <a working node>`;
}

/** Time limit for the log after a second signal. */
const hurriedLogMs = 50;

/** The first signal closes the node, the second ends the process immediately. */
class StopSignals {
  readonly first: Promise<undefined>;

  constructor(logger: NodeLog) {
    this.first = new Promise((resolve) => {
      let count = 0;
      const take = (signal: NodeJS.Signals): void => {
        count += 1;
        logger.info({ signal }, `got ${signal}`);
        if (count > 1)
          void endBackgroundOutput(hurriedLogMs).then(() => endProcess(convertProcessSignalToExitCode(signal)));
        resolve(undefined);
      };
      for (const signal of stopSignals()) process.on(signal, take);
    });
  }
}
