/**
 * The ways to open: which options select each, how they are checked, and which host runs it. The thread of the application
 * and the worker thread use the same table.
 */

export { type HostPlan, type Mode, modeOf, modes, notLoaded } from './modes.ts';
