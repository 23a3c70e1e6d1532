import { withLock } from 'holdfast/express';

/** The handler of a route that ships an order in one copy of the service at a time. `ship` stands for your own work. */
export const shipOrder = (holdfast, ship) =>
  withLock(holdfast, { name: 'orders/:id', timeout: 2_000 }, async ({ fencingToken, signal }, request, response) => {
    await ship(request.params.id, { fencingToken, signal });
    response.json({ fencingToken });
  });
