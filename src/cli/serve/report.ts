import type { HoldfastNode } from '../../holdfast.ts';
import type { ServeSettings } from './settings.ts';

/** How often the state of the node is compared with what was printed. */
const pollMs = 500;

/** Elections take less time than this, so that a missing leader is worth a line only after it. */
const leaderlessMs = 2_000;

/** Tells a person on a terminal that a node is ready, and later each change of its leader and members. */
export class ServeReport {
  readonly #node: HoldfastNode;
  readonly #say: (text: string) => void;
  readonly #timer: NodeJS.Timeout;
  #leader: string | undefined;
  #members: string;
  #leaderSeenAt: number = performance.now();

  constructor(node: HoldfastNode, settings: ServeSettings, say: (text: string) => void) {
    this.#node = node;
    this.#say = say;
    const { nodeId, leader } = node.status();
    this.#leader = leader;
    this.#members = membersText(node);
    const { listen, healthListen } = settings;
    // With port 0 the system has chosen a port, and only the node knows it.
    const own = node.status().members.find(({ id }) => id === nodeId)?.address;
    const rows = [
      ['address', listen.endsWith(':0') ? (own ?? listen) : listen],
      ['health', healthListen === undefined || healthListen.endsWith(':0') ? '' : `http://${healthListen}/readyz`],
      ['members', this.#members],
      ['leader', leader ?? 'none'],
    ].filter(([, value]) => value !== '');
    say(
      [`node ${nodeId} is ready`, ...rows.map(([name = '', value]) => `          ${name.padEnd(9)}${value}`)].join(
        '\n',
      ),
    );
    this.#timer = setInterval(() => this.#poll(), pollMs);
    this.#timer.unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #poll(): void {
    const { leader, term } = this.#node.status();
    const members = membersText(this.#node);
    if (members !== this.#members) this.#say(`members: ${members}`);
    this.#members = members;
    if (leader !== undefined) this.#leaderSeenAt = performance.now();
    else if (performance.now() - this.#leaderSeenAt < leaderlessMs) return;
    if (leader === this.#leader) return;
    this.#leader = leader;
    this.#say(
      leader === undefined ? 'no leader: most members are stopped or unreachable' : `${leader} leads (term ${term})`,
    );
  }
}

const membersText = (node: HoldfastNode): string =>
  node
    .status()
    .members.map(({ id, voter }) => (voter ? id : `${id} (does not vote)`))
    .join(', ');
