import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../options.ts';
import { etcdRecipe } from './etcd.ts';
import { postgres } from './postgres.ts';
import { redlock } from './redlock.ts';
import type { Subject } from './subject.ts';
import { zookeeper } from './zookeeper.ts';

/** The folder in which the clients of other services are installed. Throws if they are not. */
export function peerPackagesOf(root: string): string {
  const packages = join(root, 'bench/peers');
  if (!existsSync(join(packages, 'node_modules'))) {
    throw new UsageError('the clients of the peers are not installed: npm ci --prefix bench/peers');
  }
  return packages;
}

/** All services that Holdfast is held against; their clients are the packages of `bench/peers`. */
export function peersOf(root: string): readonly Subject[] {
  const packages = peerPackagesOf(root);
  return [etcdRecipe(packages), zookeeper(packages), redlock(packages), postgres(packages)];
}
