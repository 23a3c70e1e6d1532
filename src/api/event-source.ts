/** Listeners of handles and providers, compatible with Node's `EventEmitter`. */

import { wrongType } from '../errors.ts';
import { bindContext, type Logger, report } from '../platform/index.ts';

/** For each event, the arguments of its listeners. */
export type ListenerArguments<Events> = { readonly [Event in keyof Events]: readonly unknown[] };

/** A function that takes the arguments of an event. */
type Listener<Events extends ListenerArguments<Events>, Event extends keyof Events> = (...args: Events[Event]) => void;

/**
 * An object that emits events. It has all methods of Node's `EventEmitter`, so `once` and `on` of `node:events` accept it.
 * It differs in four points: an unknown event is a TypeError, adding the same function again has no effect, a listener
 * runs in the async context in which it was added, and an exception of a listener is logged, or emitted as a process
 * warning without a logger, while other listeners still run.
 */
export abstract class EventSource<Events extends ListenerArguments<Events>> {
  /**
   * Created when it is first needed.
   * @internal
   */
  protected abstract get listenerList(): ListenerList;

  /** Adds a listener. Throws a TypeError for an unknown event or if `listener` is not a function. */
  on<E extends keyof Events & string>(event: E, listener: Listener<Events, E>): this {
    this.listenerList.add(event, { listener, isOnce: false });
    return this;
  }

  /** Adds a listener that is removed at its first call. */
  once<E extends keyof Events & string>(event: E, listener: Listener<Events, E>): this {
    this.listenerList.add(event, { listener, isOnce: true });
    return this;
  }

  /** Removes a listener. Throws a TypeError for an unknown event. */
  off<E extends keyof Events & string>(event: E, listener: Listener<Events, E>): this {
    this.listenerList.remove(event, listener);
    return this;
  }

  /** The same as `on`. */
  addListener<E extends keyof Events & string>(event: E, listener: Listener<Events, E>): this {
    return this.on(event, listener);
  }

  /** The same as `off`. */
  removeListener<E extends keyof Events & string>(event: E, listener: Listener<Events, E>): this {
    return this.off(event, listener);
  }

  /** As `on`, but this listener is called first. */
  prependListener<E extends keyof Events & string>(event: E, listener: Listener<Events, E>): this {
    this.listenerList.add(event, { listener, isOnce: false }, true);
    return this;
  }

  /** As `once`, but this listener is called first. */
  prependOnceListener<E extends keyof Events & string>(event: E, listener: Listener<Events, E>): this {
    this.listenerList.add(event, { listener, isOnce: true }, true);
    return this;
  }

  /** Removes all listeners of an event, or of all events. */
  removeAllListeners(event?: keyof Events & string): this {
    this.listenerList.removeAll(event);
    return this;
  }

  /** Calls the listeners, to test them. Nothing else happens. Returns whether there were any. */
  emit<E extends keyof Events & string>(event: E, ...args: Events[E]): boolean {
    return this.listenerList.emit(event, args);
  }

  /** The listeners of an event, in the order of their calls. */
  listeners(event: keyof Events & string): AnyListener[] {
    return [...this.listenerList.listenersOf(event)];
  }

  /** The same as `listeners`. */
  rawListeners(event: keyof Events & string): AnyListener[] {
    return this.listeners(event);
  }

  /** The number of listeners of an event. */
  listenerCount(event: keyof Events & string): number {
    return this.listenerList.listenersOf(event).length;
  }

  /** The events that have listeners. */
  eventNames(): (keyof Events & string)[] {
    const isEvent = (name: string): name is keyof Events & string => name !== 'error';
    return this.listenerList.names.filter(isEvent);
  }

  /** Has no effect: the number of listeners is not limited. */
  setMaxListeners(_count: number): this {
    return this;
  }

  /** 0, which means that there is no limit. */
  getMaxListeners(): number {
    return 0;
  }
}

export interface ListenerListOptions {
  /** The object that has the listeners, for messages: `a handle`. */
  readonly owner: string;
  /** The events that it emits. */
  readonly events: readonly string[];
  readonly logger: Logger;
  /** The subject of a log message about a listener that threw, such as `{ lock: 'x' }`. */
  readonly about: () => Readonly<Record<string, unknown>>;
  /** Called when an event has its first listener, or has lost its last one. */
  readonly changed?: ((event: string, hasListeners: boolean) => void) | undefined;
}

/** A function with any arguments. */
// biome-ignore lint/suspicious/noExplicitAny: the types of `node:events` accept an emitter only with this type.
export type AnyListener = (...args: any[]) => void;

interface Subscription {
  readonly listener: AnyListener;
  readonly isOnce: boolean;
}

interface BoundSubscription extends Subscription {
  /** Calls the listener in the async context in which it was added. */
  readonly call: (args: readonly unknown[]) => void;
}

interface FinalEvent {
  readonly args: readonly unknown[];
  /** The listeners that have been called. One that adds itself again would otherwise be called without end. */
  readonly told: WeakSet<AnyListener>;
}

/** `events.once` and `events.on` of Node listen to it on every emitter. No object of this package emits it. */
const errorEvent = 'error';

/**
 * The listeners of one object. Each runs in the async context in which it was added. Exceptions of a listener are logged,
 * and the others still run.
 */
export class ListenerList {
  readonly #options: ListenerListOptions;
  readonly #subscriptions = new Map<string, readonly BoundSubscription[]>();
  /** The events that were emitted for good. */
  #final: Map<string, FinalEvent> | undefined;

  constructor(options: ListenerListOptions) {
    this.#options = options;
  }

  /** Adding the same function again has no effect. */
  add(event: string | symbol, subscription: Subscription, isFirst = false): void {
    const name = this.#check(event);
    if (typeof subscription.listener !== 'function') throw wrongType('a listener must be a function');
    const subscriptions = this.#of(name);
    if (subscriptions.some(({ listener }) => listener === subscription.listener)) return;
    const call = bindContext((args: readonly unknown[]) => Reflect.apply(subscription.listener, undefined, args));
    const bound: BoundSubscription = { ...subscription, call };
    this.#subscriptions.set(name, isFirst ? [bound, ...subscriptions] : [...subscriptions, bound]);
    if (subscriptions.length === 0) this.#options.changed?.(name, true);
    const final = this.#final?.get(name);
    if (final === undefined) return;
    void Promise.resolve().then(() => {
      if (this.#of(name).includes(bound)) this.#tell(name, bound, final);
    });
  }

  remove(event: string | symbol, listener: unknown): void {
    const name = this.#check(event);
    const subscriptions = this.#of(name);
    const rest = subscriptions.filter((subscription) => subscription.listener !== listener);
    if (rest.length === subscriptions.length) return;
    this.#subscriptions.set(name, rest);
    if (rest.length === 0) this.#options.changed?.(name, false);
  }

  /** Without an event: all listeners of all events. */
  removeAll(event?: string | symbol): void {
    for (const name of event === undefined ? this.names : [this.#check(event)]) {
      for (const { listener } of this.#of(name)) this.remove(name, listener);
    }
  }

  /** Returns whether the event had listeners. */
  emit(event: string | symbol, args: readonly unknown[]): boolean {
    const name = this.#check(event);
    const subscriptions = this.#of(name);
    for (const subscription of subscriptions) this.#call(name, subscription, args);
    return subscriptions.length > 0;
  }

  /**
   * Emits an event that stands for a final state. Only the first call counts. A listener that is added later is called as
   * well, from a microtask, unless it is removed before. No listener is called twice.
   */
  emitForGood(event: string, args: readonly unknown[]): void {
    this.#final ??= new Map();
    if (this.#final.has(event)) return;
    const final: FinalEvent = { args, told: new WeakSet() };
    this.#final.set(event, final);
    for (const subscription of this.#of(event)) this.#tell(event, subscription, final);
  }

  /** The listeners of an event, in the order of their calls. */
  listenersOf(event: string | symbol): readonly AnyListener[] {
    return this.#of(this.#check(event)).map(({ listener }) => listener);
  }

  /** The events that have listeners. */
  get names(): readonly string[] {
    return [...this.#subscriptions].filter(([, subscriptions]) => subscriptions.length > 0).map(([name]) => name);
  }

  #tell(name: string, subscription: BoundSubscription, { args, told }: FinalEvent): void {
    if (told.has(subscription.listener)) return;
    told.add(subscription.listener);
    this.#call(name, subscription, args);
  }

  #call(name: string, { listener, isOnce, call }: BoundSubscription, args: readonly unknown[]): void {
    if (isOnce) this.remove(name, listener);
    try {
      call(args);
    } catch (err) {
      const { logger, owner, about } = this.#options;
      const text = `a listener of ${owner} threw`;
      report(logger, { logLevel: 'error', text, err, about: { ...about(), event: name } });
    }
  }

  #of(name: string): readonly BoundSubscription[] {
    return this.#subscriptions.get(name) ?? [];
  }

  #check(event: string | symbol): string {
    const { events, owner } = this.#options;
    if (typeof event === 'string' && (events.includes(event) || event === errorEvent)) return event;
    const given = typeof event === 'string' ? JSON.stringify(event) : String(event);
    throw wrongType(`${owner} emits ${events.join(', ')}, not ${given}`);
  }
}
