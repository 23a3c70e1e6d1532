// Sessions over one stream of the client protocol, so that every command can be sent and nothing is confirmed unasked.
import { release } from './release.mjs';

const { connectClient, clientTuple, messagesOf, parseServerMessage, systemClock } = release.code;

export class Client {
  #sessions = new Map();
  #opening = new Map();
  #reading = new Map();
  #id = 0;

  /** Clients of one cluster need different digits, with which they fill their nonces. */
  static async to(endpoint, digit = 'a') {
    const client = new Client();
    client.endpoint = endpoint;
    client.digit = digit;
    await new Promise((resolve, reject) => {
      client.channel = connectClient({
        endpoint,
        hello: { clusterId: undefined, label: 'golden', requireLeader: true },
        clock: systemClock,
        insecure: false,
        opened: resolve,
        handlers: {
          receive: (frame) => messagesOf(frame).map(parseServerMessage).forEach((message) => client.#take(message)),
          drained: () => undefined,
          closed: ({ text }) => reject(new Error(text)),
        },
      });
    });
    client.pulse = setInterval(() => client.send({ kind: 'ping', id: 1 }), 1_000);
    return client;
  }

  send(message) {
    this.channel.send([clientTuple(message)]);
  }

  /** A session that sends no heartbeats. */
  async open(ttlMs, label) {
    this.#id += 1;
    const id = this.#id;
    const nonce = id.toString(16).padStart(32, this.digit);
    const session = await new Promise((resolve) => {
      this.#opening.set(id, resolve);
      this.send({ kind: 'open', id, nonce, ttlMs, label });
    });
    const opened = new Session(this, session, nonce);
    this.#sessions.set(session, opened);
    return opened;
  }

  /** A further connection to the same node. */
  another(digit) {
    return Client.to(this.endpoint, digit);
  }

  /** What the release shows of a lock. */
  async inspect(name) {
    this.#id += 1;
    const id = this.#id;
    const json = await new Promise((resolve) => {
      this.#reading.set(id, resolve);
      this.send({ kind: 'query', id, query: { kind: 'inspect', name, consistency: 'linearizable' } });
    });
    return JSON.parse(json);
  }

  close() {
    clearInterval(this.pulse);
    this.channel.close();
  }

  #take(message) {
    if (message.kind === 'bad') throw new Error(message.bad);
    if (message.kind === 'opened') this.#opening.get(message.id)(message.session);
    if (message.kind === 'result') this.#reading.get(message.id)(message.json);
    if (message.kind === 'failed') throw new Error(message.failure.text);
    if (message.kind === 'answer') this.#sessions.get(message.session)?.answered(message);
    if (message.kind === 'ended') this.#sessions.get(message.session)?.ended();
  }
}

class Session {
  #waiting = new Map();
  #sequence = 0;

  constructor(client, id, nonce) {
    this.client = client;
    this.id = id;
    this.nonce = nonce;
    this.end = new Promise((resolve) => {
      this.ended = resolve;
    });
  }

  /** The first answer, which may be `queued`; it must be of the kind that is expected. */
  async ask(expected, request) {
    this.#sequence += 1;
    const turn = { session: this.id, sequence: this.#sequence, mark: 0 };
    const inner = request.kind === 'guarded' ? { request: { ...request.request, ...turn } } : {};
    const answer = await new Promise((resolve) => {
      this.#waiting.set(this.#sequence, resolve);
      this.client.send({ kind: 'submit', request: { ...request, ...inner, ...turn } });
    });
    if (answer.kind !== expected) {
      throw new Error(`${JSON.stringify(request)}: expected ${expected}, came ${JSON.stringify(answer)}`);
    }
    return { ...answer, sequence: turn.sequence };
  }

  /** The next answer to the same request: what was queued is granted. */
  later(sequence) {
    return new Promise((resolve) => this.#waiting.set(sequence, resolve));
  }

  answered({ sequence, answer }) {
    this.#waiting.get(sequence)?.(answer);
  }
}
