import type { Packet } from '../../src/transport/index.ts';
import type { Delivery, Direction } from './steps.ts';

interface Message {
  readonly from: string;
  readonly to: string;
  /** Undefined in the stream of a client. */
  readonly packet: Packet | undefined;
  readonly deliver: () => void;
}

/** Holds back messages of the simulated network, and delivers them in order: one by one, or all in one turn. */
export class HeldMessages {
  #filters: readonly { readonly host: string; readonly direction: Direction }[] = [];
  #messages: Message[] = [];

  get isHolding(): boolean {
    return this.#filters.length > 0;
  }

  holdBack(host: string, direction: Direction): void {
    this.#filters = [...this.#filters, { host, direction }];
  }

  arrive(message: Message): void {
    if (this.#isHeld(message)) this.#messages.push(message);
    else message.deliver();
  }

  /** Returns how many messages have left. Except after `one`, later messages are not held back either. */
  deliver(what: Delivery): number {
    if (what === 'one') {
      const oldest = this.#messages.shift();
      oldest?.deliver();
      return oldest === undefined ? 0 : 1;
    }
    const messages = this.#messages;
    this.#messages = [];
    this.#filters = this.#filters.filter(({ direction }) => what === 'all but entries' && direction === 'entries to');
    for (const message of messages) if (what !== 'lose' || message.packet === undefined) this.arrive(message);
    return messages.length - this.#messages.length;
  }

  #isHeld({ from, to, packet }: Message): boolean {
    return this.#filters.some(({ host, direction }) => {
      if (direction === 'from') return from === host;
      return to === host && (direction === 'to' || (packet?.kind === 'raft' && packet.message.kind === 'append'));
    });
  }
}
