import type { Links } from '../support/links.ts';
import type { TcpProxy } from '../support/proxy.ts';
import type { Network, NetworkAccess, Route } from './network.ts';

interface ProxyRoute extends Route {
  readonly link: TcpProxy;
}

/** The faults of a network on loopback, made with the links of a cluster. */
export class ProxyNetwork implements Network {
  readonly members: Readonly<Record<string, string>>;
  readonly canDelay = true;
  readonly #routes: readonly ProxyRoute[];

  constructor({ all }: Links) {
    this.members = Object.fromEntries(all.map(({ to }) => [to.id, to.address]));
    this.#routes = all.flatMap(({ from, to, proxy }) => (from === to.id ? [] : [{ from, to: to.id, link: proxy }]));
  }

  get routes(): readonly Route[] {
    return this.#routes;
  }

  accessOf(name: string): NetworkAccess {
    const own = this.#routes.filter(({ from }) => from === name);
    const proxyPorts = Object.fromEntries(own.map(({ to, link }) => [this.members[to] ?? '', link.port]));
    return { commandPrefix: [], proxyPorts, insecure: false };
  }

  async cut(one: string, others: readonly string[]): Promise<void> {
    for (const { from, to, link } of this.#routes) {
      if (from === one && others.includes(to)) link.hold('up');
      if (to === one && others.includes(from)) link.hold('down');
    }
  }

  async separate(ones: readonly string[], others: readonly string[]): Promise<void> {
    for (const one of ones) await this.cut(one, others);
    for (const other of others) await this.cut(other, ones);
  }

  /** New connections are accepted at once. */
  async reset(routes: readonly Route[]): Promise<void> {
    for (const link of this.#linksOf(routes)) link.reset();
  }

  async refuse(routes: readonly Route[]): Promise<void> {
    for (const link of this.#linksOf(routes)) link.refuse();
  }

  async delay(route: Route, delayMs: number, jitterMs: number): Promise<void> {
    for (const link of this.#linksOf([route])) link.delay(delayMs, jitterMs);
  }

  async affected(): Promise<number> {
    return this.#routes.reduce((sum, { link }) => sum + link.affected, 0);
  }

  /** Data that was held back is delivered now. */
  async heal(): Promise<void> {
    for (const { link } of this.#routes) link.heal();
  }

  #linksOf(routes: readonly Route[]): readonly TcpProxy[] {
    const isMeant = ({ from, to }: Route): boolean => routes.some((route) => route.from === from && route.to === to);
    return this.#routes.filter(isMeant).map(({ link }) => link);
  }
}
