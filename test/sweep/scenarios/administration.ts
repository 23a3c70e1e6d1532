import { membersOf, nodeIdOf } from '../../../raft/index.ts';
import { backupLines, headOf } from '../../../src/backup/index.ts';
import { factText, isLevelHeld, levelHold } from '../../../src/commands/index.ts';
import type { Table } from '../../../src/table/index.ts';
import { type Scenario, scenario } from '../scenario.ts';
import type { Script, Traits } from '../script.ts';
import type { SweepWorld } from '../sweep-world.ts';

const administrative = <T>(
  name: string,
  prepare: (world: SweepWorld) => Promise<Script<T>> | Script<T>,
  traits: Traits = {},
): Scenario => scenario(`provider.${name}`, prepare, { ...traits, isAdministrative: true });

/** A later change of the same member or setting may stop a call. Its outcome must still be true. */
const stoppedWith = 'any code';

/** Starts a node with an empty disk, in place of a former one, and waits until it has asked to join. */
async function startBlank(world: SweepWorld, nodeId: string): Promise<void> {
  const { cluster } = world;
  world.journal.note(`${nodeId} starts with an empty disk`);
  if (cluster.isAlive(nodeId)) cluster.kill(nodeId);
  cluster.disks.get(nodeId)?.wipe();
  cluster.join(nodeId);
  await world.sleep(300);
}

/** The id of the member, which includes its incarnation. */
function memberOf({ history: { configuration } }: SweepWorld, nodeId: string): string | undefined {
  return configuration && membersOf(configuration).find(({ id }) => nodeIdOf(id) === nodeId)?.id;
}

/** Undefined during a change. */
const votersOf = ({ history: { configuration } }: SweepWorld): number | undefined =>
  configuration?.outgoing.length === 0 ? configuration.voters.length : undefined;

/** A second administrator, who acts when it sees the change of the first. */
function after(
  effects: () => number,
  change: () => Promise<unknown>,
  isInForce: () => boolean,
): Pick<Script, 'effects' | 'rival' | 'survives' | 'stoppedWith'> {
  let isChanged = false;
  const rival = async (): Promise<void> => {
    if (effects() === 0) return;
    await change();
    isChanged = true;
  };
  return { effects, rival, survives: () => !isChanged || isInForce(), stoppedWith };
}

const members: readonly Scenario[] = [
  ...[{ standby: true }, {}].map((options) =>
    administrative(`addMember, as a ${'standby' in options ? 'standby' : 'voter'}`, async (world) => {
      await startBlank(world, 'd');
      const removeAndRenew = () => world.rival.removeMember('d', { force: true }).then(() => startBlank(world, 'd'));
      const isMember = (): boolean => memberOf(world, 'd') !== undefined;
      return {
        call: () => world.caller.addMember('d', options),
        ...after(world.history.timesThat(isMember), removeAndRenew, () => !isMember()),
      };
    }),
  ),
  ...[{ standby: true }, {}].map((options) =>
    administrative(`removeMember, of a ${'standby' in options ? 'standby' : 'voter'}`, async (world) => {
      await startBlank(world, 'd');
      await world.rival.addMember('d', options);
      const addSuccessor = () => startBlank(world, 'd').then(() => world.rival.addMember('d', options));
      const isGone = (): boolean => memberOf(world, 'd') === undefined;
      return {
        call: () => world.caller.removeMember('d', { force: true }),
        ...after(world.history.timesThat(isGone), addSuccessor, () => !isGone()),
      };
    }),
  ),
  administrative('resizeMembers', async (world) => {
    await Promise.all([startBlank(world, 'd'), startBlank(world, 'e')]);
    await world.rival.addMember(['d', 'e'], { standby: true });
    const effects = world.history.timesThat(() => votersOf(world) === 4);
    return {
      call: () => world.caller.resizeMembers(4),
      ...after(
        effects,
        () => world.rival.resizeMembers(5),
        () => votersOf(world) === 5,
      ),
    };
  }),
  administrative('replace', async (world) => {
    await startBlank(world, 'd');
    await world.rival.addMember('d');
    const [lost, seen] = [memberOf(world, 'd'), world.history.watch(() => world.history.configuration?.voters ?? [])];
    await startBlank(world, 'd');
    const successors = (): number =>
      new Set(
        seen.flatMap(({ value }) => value.map(({ id }) => id)).filter((id) => nodeIdOf(id) === 'd' && id !== lost),
      ).size;
    let byRival = 0;
    // The disk is lost twice more, and the rival mends only the first of these losses.
    const replaceAgain = async (): Promise<void> => {
      await startBlank(world, 'd');
      byRival = 1;
      await world.rival.replace('d');
      await startBlank(world, 'd');
    };
    const effects = (): number => Math.max(Math.min(1, successors()), successors() - byRival);
    return {
      call: () => world.caller.replace('d'),
      ...after(effects, replaceAgain, () => successors() === 2),
      exceptions: ['failsWhenDisconnected'],
    };
  }),
];

/**
 * Counts how often a leader told such a node on request to take over, and that node then led the next term. If the
 * message is lost or the election fails, the leadership has not moved, and the call may try again.
 */
function transfersTo({ cluster }: SweepWorld, isMeant: (to: string) => boolean): () => number {
  const [offered, taken] = [new Set<string>(), new Set<number>()];
  const unasked = new Set<string>();
  const { logged } = cluster;
  cluster.logged = (host, text, details) => {
    logged(host, text, details);
    if (!text.startsWith('this node hands leadership to')) return;
    if (text.endsWith('because it was asked to')) unasked.delete(host);
    else unasked.add(host);
  };
  cluster.leaving = (from, to, packet) => {
    if (packet.kind !== 'raft') return;
    const { kind, term } = packet.message;
    if (kind === 'timeout-now' && isMeant(to) && !unasked.has(from)) offered.add(`${to} in ${term + 1}`);
    if (kind === 'append' && offered.has(`${from} in ${term}`)) taken.add(term);
  };
  return () => taken.size;
}

/** The rival gives the leadership back. */
const transfers: readonly Scenario[] = ['to a named voter', 'to any voter'].map((whom) =>
  administrative(
    `transferLeader, ${whom}`,
    (world) => {
      const first = world.leader();
      const to = whom === 'to any voter' ? undefined : world.nodeIds.find((id) => id !== first);
      const effects = transfersTo(world, (nodeId) => nodeId !== first);
      return {
        call: () => world.caller.transferLeader(to),
        ...after(
          effects,
          // The election must be over, or the rival would find nothing to do.
          () => world.sleep(world.whileMs).then(() => world.rival.transferLeader(first)),
          () => world.callerProcess.isNode || world.leader() === first,
        ),
        // The links of an embedded caller break. If it is the leader or the named voter, no successor answers.
        exceptions: [first, to].includes(world.callerProcess.host) ? ['refusesTransfer'] : [],
        // An election can have the same result.
        claims: () => (world.callerProcess.isNode ? undefined : true),
        wrongResult: (leader) => (to === undefined ? leader === first : leader !== to) && `resolves with ${leader}`,
      };
    },
    { choosesLeader: true },
  ),
);

const isHeld = ({ views }: Table): boolean => isLevelHeld({ limit: views.limitOf(levelHold.name) });

const settings: readonly Scenario[] = [
  administrative('setMemberPolicy', ({ caller, rival, history }) => ({
    call: () => caller.setMemberPolicy({ deadAfter: 100_000 }),
    rival: () => rival.setMemberPolicy({ deadAfter: 200_000 }),
    effects: history.timesThat(({ memberSettings }) => memberSettings.deadAfterMs === 100_000),
    survives: () => history.table.memberSettings.deadAfterMs === 200_000,
    stoppedWith,
  })),
  administrative('raiseTokens', ({ caller, rival, history }) => {
    const [above, ofRival] = [history.table.lastToken + 1_000, history.table.lastToken + 2_000];
    return {
      call: () => caller.raiseTokens({ above }),
      rival: () => rival.raiseTokens({ above: ofRival }),
      effects: history.timesThat(({ lastToken }) => lastToken === above),
      claims: () => undefined,
      wrongResult: () => history.table.lastToken < above && 'has not raised the tokens',
      survives: () => history.table.lastToken >= ofRival,
    };
  }),
  scenario('provider.holdLevel', ({ caller, rival, history }) => ({
    call: () => caller.holdLevel(),
    rival: () => rival.raiseLevel(),
    effects: history.timesThat(isHeld),
    survives: () => !isHeld(history.table),
  })),
  scenario('provider.raiseLevel', async ({ caller, rival, history }) => {
    await rival.holdLevel();
    return {
      call: () => caller.raiseLevel(),
      rival: () => rival.holdLevel(),
      effects: history.timesThat((table) => !isHeld(table)),
      survives: () => isHeld(history.table),
      stoppedWith: ['UPGRADE_PENDING'],
    };
  }),
];

const restored = ['r0', 'r1', 'r2', 'r3'];

const backup = [
  ...backupLines(
    headOf(
      { level: 1, term: 1, index: 9, sessionTtlMax: 0 },
      { clusterId: '1'.repeat(32), writtenMs: 1_700_000_000_000 },
    ),
    [
      factText({ kind: 'counters', tokens: 5, versions: 5, succeeds: [] }),
      ...restored.map((name) => factText({ kind: 'register', name, value: 'restored', version: 1, token: 1 })),
    ],
  ),
];

/** The rival writes a register as soon as the cluster is open. */
function opening({ rival, history }: SweepWorld): ReturnType<typeof after> {
  const write = () => rival.createLock('x').use((guard) => rival.createRegister('r0').set('rival', { guard }));
  const isWritten = (): boolean => history.table.views.register('r0')?.value === 'rival';
  return {
    ...after(
      history.timesThat(({ isSealed }) => !isSealed),
      write,
      isWritten,
    ),
    stoppedWith: [],
  };
}

const seals: readonly Scenario[] = [
  administrative('unseal', (world) => ({ call: () => world.caller.unseal({ wait: false }), ...opening(world) }), {
    isSealed: true,
  }),
  administrative(
    'restore',
    (world) => ({
      call: () => world.caller.restore(backup, { wait: false }),
      ...opening(world),
      wrongResult: () =>
        restored.some((name) => world.history.table.views.register(name) === undefined) && 'has left out a register',
    }),
    { isSealed: true },
  ),
];

/** The calls that change the cluster itself. */
export const administration: readonly Scenario[] = [...settings, ...members, ...transfers, ...seals];
