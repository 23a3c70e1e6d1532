/** Argument checks that several public calls share, and the option `signal`. They throw typed errors. */

export { type Cancellable, cancellable, cancelledError } from './cancellable.ts';
export { checkName } from './names.ts';
export { checkKeys, checkWhole } from './options.ts';
export { checkSignal, type SignalOptions, signalIn } from './signal.ts';
