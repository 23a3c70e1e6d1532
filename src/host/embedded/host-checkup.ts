import type { ConfigurationCheckup, HostCheckup, ProcessCheckup } from '../../gateway/index.ts';
import type { Histogram } from '../../metrics/index.ts';
import {
  type Address,
  type Clock,
  formatAddress,
  isLoopback,
  isMemoryLow,
  measureDescriptors,
  measureMemory,
  packageVersion,
} from '../../platform/index.ts';
import type { NodeSettings } from '../../settings.ts';

interface HostCheckupDeps {
  readonly settings: NodeSettings;
  readonly clock: Clock;
  /** With the port that was chosen. */
  readonly listen: Address | undefined;
  /** How late the timers of the node fire. */
  readonly loopDelays: Histogram;
}

/** For how many milliseconds a block of the event loop is reported. */
const blockAgeMsMax = 900_000;

/** Every client asks for the status when it connects, so a measurement of the process is used for this many milliseconds. */
const measurementMs = 1_000;

let isDedicated = false;

/** Until the result is disposed of, nodes that start in this process share their event loop with no application. */
export function dedicateProcess(): Disposable {
  isDedicated = true;
  return {
    [Symbol.dispose]: () => {
      isDedicated = false;
    },
  };
}

/** Collects what `holdfast doctor` needs to know of the process and the options of a node. */
export class HostCheckups {
  readonly #deps: HostCheckupDeps;
  readonly #release = packageVersion();
  #block: { readonly ms: number; readonly at: number } | undefined;
  /** The first measurement of the memory makes it follow garbage collections. */
  #measured: ProcessCheckup = { lowMemory: lowMemory() };
  #measuredAt = Number.NEGATIVE_INFINITY;

  constructor(deps: HostCheckupDeps) {
    this.#deps = deps;
    const sharesLoop = !isDedicated && deps.settings.application === undefined;
    if (sharesLoop) deps.loopDelays.listen((ms) => this.#onLoopDelay(ms));
  }

  read(): HostCheckup {
    const now = this.#deps.clock.now();
    if (now - this.#measuredAt >= measurementMs) {
      this.#measuredAt = now;
      this.#measured = { lowMemory: lowMemory(), descriptors: countDescriptors(this.#measured.descriptors?.limit) };
    }
    return { process: { ...this.#measured, loopBlock: this.#loopBlock }, configuration: this.#configuration };
  }

  get #configuration(): ConfigurationCheckup {
    const { settings, clock, listen } = this.#deps;
    const { tls, insecure, join, sealed, isFounded = false } = settings;
    const expiresAt = tls?.certificates.current.expiresAt;
    const encryption = insecure ? 'optional' : 'required';
    return {
      release: this.#release,
      exposedAt: listen === undefined || isLoopback(listen.host) ? undefined : formatAddress(listen),
      tls: tls === undefined ? 'off' : encryption,
      certificateLeftMs: expiresAt === undefined ? undefined : Math.round(expiresAt - clock.wall()),
      refusedTls: tls?.certificates.refusal,
      refusedAuth: settings.access.refusal,
      // A founder of a fleet joins if it finds a cluster, and would found one at another start.
      mayFound: !sealed && (settings.founders === undefined ? !join : this.#isFounder && !isFounded),
    };
  }

  get #isFounder(): boolean {
    const { founders, nodeId } = this.#deps.settings;
    return founders?.nodeIds.includes(nodeId) === true;
  }

  get #loopBlock(): ProcessCheckup['loopBlock'] {
    if (this.#block === undefined) return undefined;
    const agoMs = Math.round(this.#deps.clock.now() - this.#block.at);
    return agoMs > blockAgeMsMax ? undefined : { ms: this.#block.ms, agoMs };
  }

  /** A timer shows only the part of a block after it was due. So half an election timeout may have been a whole one. */
  #onLoopDelay(ms: number): void {
    const { settings, clock } = this.#deps;
    if (ms >= settings.timings.electionTimeoutMs / 2) this.#block = { ms, at: clock.now() };
  }
}

function lowMemory(): ProcessCheckup['lowMemory'] {
  const memory = measureMemory();
  for (const kind of ['heap', 'container'] as const) {
    const use = memory[kind];
    if (use !== undefined && isMemoryLow(use)) return { kind, liveBytes: use.liveBytes, limitBytes: use.limitBytes };
  }
  return undefined;
}

/** Without a free descriptor, not even the limit can be read. */
function countDescriptors(lastLimit: number | undefined): ProcessCheckup['descriptors'] {
  const found = measureDescriptors();
  if (typeof found === 'object') return found;
  return found === 'exhausted' && lastLimit !== undefined ? { open: lastLimit, limit: lastLimit } : undefined;
}
