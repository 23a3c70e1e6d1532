import { describe, expect, it } from 'vitest';
import { routesBetween } from './network.ts';

describe('the routes of a network', () => {
  it('lead from every process to every node but itself, and never to a client', () => {
    const routes = routesBetween(['a', 'b'], ['c']).map(({ from, to }) => `${from}${to}`);

    expect(routes).toEqual(['ab', 'ba', 'ca', 'cb']);
  });
});
