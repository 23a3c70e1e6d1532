/** Ships an order in one copy of the service at a time. `ship` stands for your own work. */
export const shipOrder = (holdfast, id, ship) =>
  holdfast
    .createLock(`orders/${id}`)
    .use({ timeout: 2_000 }, ({ fencingToken, signal }) => ship({ fencingToken, signal }));
