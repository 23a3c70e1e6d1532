import type { AnyListener, ListenerList } from './listener-list.ts';

/** For each event, the arguments of its listeners. */
export type ListenerArguments<Events> = { readonly [Event in keyof Events]: readonly unknown[] };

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

  listeners(event: keyof Events & string): AnyListener[] {
    return [...this.listenerList.listenersOf(event)];
  }

  /** The same as `listeners`. */
  rawListeners(event: keyof Events & string): AnyListener[] {
    return this.listeners(event);
  }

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
