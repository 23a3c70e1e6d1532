import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import { messageOf } from '../translate-error.ts';
import {
  type FileCalls,
  type FileFailure,
  type FileReply,
  type FileRequest,
  type FileThreadTask,
  programText,
} from './thread-program.ts';

/** Writes up to this size pass through shared memory, which costs less than a message. */
const sharedBytes = 1024 * 1024;

interface PendingCall {
  readonly request: FileRequest;
  resolve(reply: FileReply): void;
  reject(error: Error): void;
}

/**
 * A worker thread that makes blocking system calls, one after the other. If the thread that has started it ends, the
 * runtime ends this one first, and waits for its call.
 */
export class FileThread {
  readonly #shared: Omit<FileThreadTask, 'port'> = {
    signal: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)),
    write: new Float64Array(new SharedArrayBuffer(3 * Float64Array.BYTES_PER_ELEMENT)),
    bytes: new Uint8Array(new SharedArrayBuffer(sharedBytes)),
  };
  readonly #port: MessagePort;
  readonly #worker: Worker;
  readonly #ended: Promise<void>;
  /** The first is under way. Each part of the store waits for its call before it makes another. */
  readonly #pending: PendingCall[] = [];
  #end: Error | undefined;
  #isClosing = false;

  /** `lost` is called if the thread ends before `close`. All calls fail from then on. */
  constructor(lost: (error: Error) => void) {
    const { port1, port2 } = new MessageChannel();
    const workerData: FileThreadTask = { ...this.#shared, port: port2 };
    // Preloaded modules must not run again. But the permission model binds only a thread that inherits the flags.
    const flags = process.permission === undefined ? { execArgv: [], env: {} } : {};
    const options = { name: 'holdfast files', eval: true, workerData, transferList: [port2], ...flags };
    this.#worker = new Worker(programText(), options);
    this.#port = port1;
    port1.on('message', (reply: FileReply) => this.#onReply(reply));
    let cause: unknown;
    this.#worker.on('error', (error) => {
      cause = error;
    });
    // Calls fail only at `exit`, because the store takes a failed write for one that is over.
    this.#ended = new Promise((resolve) => {
      this.#worker.once('exit', (code) => {
        const reason = cause === undefined ? `it exited with the code ${code}` : messageOf(cause);
        this.#end = new Error(`a thread that writes the log has ended: ${reason}`, { cause });
        port1.close();
        for (const { reject } of this.#pending.splice(0)) reject(this.#end);
        resolve();
        if (!this.#isClosing) lost(this.#end);
      });
    });
  }

  call<Name extends keyof FileCalls>(
    ...request: [Name, ...Parameters<FileCalls[Name]>]
  ): Promise<ReturnType<FileCalls[Name]>>;
  call(...request: FileRequest): Promise<FileReply> {
    return new Promise((resolve, reject) => {
      if (this.#end !== undefined) return reject(this.#end);
      this.#pending.push({ request, resolve, reject });
      if (this.#pending.length === 1) this.#send(request);
    });
  }

  /** Resolves when the thread has ended, and so never while a call hangs. */
  close(): Promise<void> {
    this.#isClosing = true;
    void this.#worker.terminate();
    return this.#ended;
  }

  #send(request: FileRequest): void {
    const { signal, write, bytes } = this.#shared;
    if (request[0] === 'write' && request[2].length <= sharedBytes) {
      const [, descriptor, content, offset] = request;
      bytes.set(content);
      write.set([descriptor, content.length, offset]);
    } else {
      write.fill(-1);
      this.#port.postMessage(request);
    }
    Atomics.store(signal, 0, 1);
    Atomics.notify(signal, 0);
  }

  #onReply(reply: FileReply): void {
    const call = this.#pending.shift();
    const [next] = this.#pending;
    if (next !== undefined) this.#send(next.request);
    if (typeof reply === 'object' && 'failure' in reply) call?.reject(errorOf(reply));
    else call?.resolve(reply);
  }
}

export const errorOf = ({ failure }: FileFailure): Error => Object.assign(new Error(failure.message), failure);
