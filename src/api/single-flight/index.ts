/** Single flight: one caller of the whole cluster computes a value, and the others get its result. */

export type { SingleFlightResult } from './caller.ts';
export { Flights, type SingleFlightOptions } from './flights.ts';
