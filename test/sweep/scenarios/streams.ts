import type { ClusterEvents, ElectionView } from '../../../src/index.ts';
import type { PastEvent } from '../history.ts';
import type { Scenario } from '../scenario.ts';
import type { SweepWorld } from '../sweep-world.ts';
import { holdingMany, keepBusy, maySee, someLocks, withLimited } from './reads.ts';

const marker = 'jobs/end';

const textOf = (index: number, { kind, name, token }: { kind: string; name: string; token: number }): string =>
  `${index} ${kind} ${name} ${token}`;

/** The events of holds, as a reader gets them. */
const textsOf = (world: SweepWorld, past: readonly PastEvent[]): readonly string[] =>
  past.flatMap(({ index, event }) =>
    (event.kind === 'granted' || event.kind === 'released' || event.kind === 'lost') && maySee(world, event.name)
      ? [textOf(index, event)]
      : [],
  );

/** Reads up to a marker, which the rival takes again and again after `done`, because a reader may start late. */
async function readToMarker(
  world: SweepWorld,
  events: ClusterEvents,
  done: Promise<unknown>,
): Promise<readonly string[]> {
  const texts: string[] = [];
  let isReading = true;
  world.beside(async () => {
    await done;
    while (isReading) {
      await world.call(
        'rival',
        'the marker',
        world.rival.createLock(marker).use(() => undefined),
      );
      await world.sleep(200);
    }
  });
  try {
    for await (const event of events) {
      if (event.kind !== 'granted' && event.kind !== 'released' && event.kind !== 'lost') continue;
      texts.push(textOf(event.index, event));
      if (event.name === marker) break;
    }
    return texts;
  } finally {
    isReading = false;
  }
}

/** The events must follow each other in one cluster, and include all required ones that came before the last. */
function wrongEvents(
  world: SweepWorld,
  texts: readonly string[],
  isRequired: (past: PastEvent) => boolean,
): string | false {
  const { events } = world.history;
  const isOfCluster = (cluster: number): boolean =>
    `|${textsOf(
      world,
      events.filter((past) => past.cluster === cluster),
    ).join('|')}|`.includes(`|${texts.join('|')}|`);
  if (!isOfCluster(0) && !isOfCluster(1)) return `yields ${texts.join(', ')}, which no log has in this order`;
  const end = events.findLastIndex((past) => textsOf(world, [past])[0] === texts.at(-1));
  const missing = textsOf(world, events.slice(0, end).filter(isRequired)).filter((text) => !texts.includes(text));
  return missing.length > 0 && `misses ${missing.join(', ')}`;
}

const continues = { continues: true };

/** The calls that follow the cluster. */
export const streams: readonly Scenario[] = [
  ...withLimited(
    'provider.events, before a call of its own',
    (world) => {
      const { caller, callerProcess, rival } = world;
      const own = ['jobs/1', 'hidden/1', 'jobs/2', 'jobs/3'].map((lock) => ({ lock }));
      const from = world.history.events.length;
      return {
        call: () => {
          const events = caller.events();
          return readToMarker(
            world,
            events,
            world.call(
              'caller',
              'useAll',
              caller.useAll(own, () => undefined),
            ),
          );
        },
        rival: () => rival.createLock('jobs/0').use(() => undefined),
        exceptions: ['startsLate'],
        wrongResult: (texts: readonly string[]) =>
          wrongEvents(
            world,
            texts,
            (past) => past.label === callerProcess.host && world.history.events.indexOf(past) >= from,
          ),
      };
    },
    continues,
  ),
  ...withLimited(
    'provider.events, after a position',
    async (world) => {
      const after = world.history.position.index;
      const change = await holdingMany(world, someLocks, 'jobs/0');
      return {
        call: () => readToMarker(world, world.caller.events({ after }), Promise.resolve()),
        rival: change,
        wrongResult: (texts: readonly string[]) =>
          wrongEvents(world, texts, ({ index, cluster }) => cluster > 0 || index > after),
      };
    },
    continues,
  ),
  ...withLimited(
    'provider.events, after a list',
    async (world) => {
      const change = await holdingMany(world, someLocks.slice(0, 5), 'jobs/0');
      await keepBusy(world);
      await world.sleep(world.conditions.delayMs[1]);
      return {
        call: async () => {
          const { locks, appliedIndex } = await world.caller.list();
          const texts = await readToMarker(world, world.caller.events({ after: appliedIndex }), Promise.resolve());
          const mirror = new Set(locks.flatMap(({ name, holders }) => holders.map(({ token }) => `${name} ${token}`)));
          return { mirror, texts };
        },
        rival: change,
        wrongResult: ({ mirror, texts }) => {
          const all = (cluster: number) =>
            textsOf(
              world,
              world.history.events.filter((past) => past.cluster === cluster),
            );
          const log = [all(0), all(1)].find((each) => each.includes(texts.at(-1) ?? '')) ?? [];
          const [seen, held] = [
            holdsAfter(mirror, texts),
            holdsAfter([], log.slice(0, log.indexOf(texts.at(-1) ?? '') + 1)),
          ];
          return seen !== held && `mirrors ${seen} instead of ${held}`;
        },
      };
    },
    continues,
  ),
  ...withLimited(
    'Election.observe',
    async (world) => {
      const election = world.rival.createElection('jobs/x');
      const first = await world.keep(election.campaign('first'));
      const samples = world.history.watch(({ views }) => views.inspect('jobs/x')?.holders[0]);
      return {
        call: async () => {
          const views: ElectionView[] = [];
          world.beside(() => first.proclaim('second').then(() => first.proclaim('last')));
          for await (const view of world.caller.createElection('jobs/x').observe())
            if (views.push(view) && view.value === 'last') break;
          return views;
        },
        rival: () =>
          first
            .resign()
            .catch(() => undefined)
            .then(() => world.keep(election.campaign('last'))),
        wrongResult: (views: readonly ElectionView[]) => {
          let at = 0;
          const isNext = ({ token, value }: ElectionView): boolean => {
            at = samples.findIndex(
              (each, place) =>
                place >= at && (each.value?.token ?? null) === token && (each.value?.metadata ?? null) === value,
            );
            return at >= 0;
          };
          return !views.every(isNext) && `yields ${views.map(({ value }) => value)}, which were not true in this order`;
        },
      };
    },
    continues,
  ),
];

function holdsAfter(before: Iterable<string>, events: readonly string[]): string {
  const holds = new Set(before);
  for (const [, kind, name, token] of events.map((text) => text.split(' '))) {
    if (kind === 'granted') holds.add(`${name} ${token}`);
    else holds.delete(`${name} ${token}`);
  }
  return [...holds].sort().join(', ');
}
