/** Listeners of handles and providers, compatible with Node's `EventEmitter`. */

export { EventSource, type ListenerArguments } from './event-source.ts';
export { ListenerList, type ListenerListOptions } from './listener-list.ts';
