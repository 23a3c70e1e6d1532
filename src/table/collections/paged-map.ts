import { ChurnMap } from '../../commands/index.ts';
import { SortedMap } from './sorted-map.ts';

/**
 * The order is dropped after this many changes per name without a page. By then, keeping it has cost several times as much
 * as building it again. With fewer, more pages wait for a new order. With more, a single page slows changes for longer.
 */
const idleChangesPerName = 8;

interface Order<V> {
  readonly sorted: SortedMap<V>;
  /** The scan of the names that the map had when the order was begun. Later ones come after them, and `set` adds those. */
  readonly scan: Iterator<[string, V]>;
  /** The most names that the scan has yet to read. At 0 the order is complete. */
  unread: number;
  /** Changes since the order was completed or last read. */
  idleChanges: number;
}

/**
 * A map whose names can also be read in sorted pages. It keeps them in order only while somebody reads pages, so other
 * maps pay nothing. The order has no influence on the entries or on their iteration.
 */
export class PagedMap<V> extends ChurnMap<string, V> {
  #order: Order<V> | undefined;

  override set(name: string, value: V): void {
    super.set(name, value);
    this.#orderForChange()?.set(name, value);
  }

  override delete(name: string): boolean {
    this.#orderForChange()?.delete(name);
    return super.delete(name);
  }

  override clear(): void {
    super.clear();
    this.#order?.scan.return?.();
    this.#order = undefined;
  }

  /**
   * Puts up to `count` more names in order, and returns whether all are. The map may change between two calls. All callers
   * work on the same order.
   */
  prepare(count: number): boolean {
    return this.#extendOrder(count).unread === 0;
  }

  /**
   * The first `count` values whose names begin with `prefix` and come after `after`, in the order of code units. It first does all
   * the work that `prepare` has left.
   */
  page(prefix: string, after: string | undefined, count: number): readonly V[] {
    const order = this.#extendOrder(Number.POSITIVE_INFINITY);
    order.idleChanges = 0;
    // No text lies between a name and that name with a NUL appended.
    return order.sorted.range(after === undefined ? prefix : `${after}\0`, prefix, count);
  }

  #extendOrder(count: number): Order<V> {
    this.#order ??= { sorted: new SortedMap(), scan: this[Symbol.iterator](), unread: this.size, idleChanges: 0 };
    const order = this.#order;
    for (let left = count; left > 0 && order.unread > 0; left -= 1) {
      const next = order.scan.next();
      if (next.done !== true) order.sorted.set(...next.value);
      order.unread = next.done === true ? 0 : order.unread - 1;
    }
    if (order.unread === 0) order.scan.return?.();
    return order;
  }

  /** An incomplete order is never dropped, so that no rate of changes keeps a page from being finished. */
  #orderForChange(): SortedMap<V> | undefined {
    const order = this.#order;
    if (order?.unread === 0) {
      order.idleChanges += 1;
      if (order.idleChanges > idleChangesPerName * this.size) this.#order = undefined;
    }
    return this.#order?.sorted;
  }
}
