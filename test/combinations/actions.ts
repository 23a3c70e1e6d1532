import { ReaderWriterHandle } from '../../src/index.ts';
import { type Call, slackMs } from './call.ts';
import { abortCall, makeCall } from './call-rules.ts';
import { close } from './closing.ts';
import type { Hold } from './hold.ts';
import { checkGrant } from './hold-rules.ts';
import { keep, withdrawUpgrades } from './holder.ts';
import { callLease, extend } from './leases.ts';
import { isLongWait } from './long-wait.ts';
import type { Process } from './process.ts';
import { namesOf, request } from './requests.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import type { Action } from './steps.ts';
import { attach } from './tickets.ts';

const operator = { actor: 'test', reason: '' };

/** Lets the process of a role take a step. */
export function act(world: ScenarioWorld, step: Action): void {
  const process = world.processAt(step.role);
  if (!process.canAct) return;
  const holds = world.holds.filter(({ isEnding, call }) => !isEnding && !call.terms.hangs);
  switch (step.kind) {
    case 'request':
      return request(world, process, step);
    case 'release':
      return picked(ownOrAny(holds, process), step.pick)?.end();
    case 'abort': {
      const call = picked(
        ownOrAny(
          world.calls.filter((each) => isAbortable(each) && !isLongWait(each) && each.process !== world.crasher),
          process,
        ),
        step.pick,
      );
      return call && abortCall(world, call);
    }
    case 'upgrade':
    case 'try upgrade':
    case 'downgrade': {
      const modes = step.kind === 'downgrade' ? ['upgradeable', 'write'] : ['upgradeable'];
      const convertible = holds.filter(({ lock, mode }) => lock === 'rw' && modes.includes(mode));
      const hold = picked(ownOrAny(convertible, process), step.pick);
      return hold && convert(world, hold, step.kind, 'timeout' in step ? step.timeout : undefined);
    }
    case 'extend': {
      const hold = picked(ownOrAny(holds, process), step.pick);
      return hold && extend(world, hold, step.ms);
    }
    case 'lease':
      return callLease(world, process, step);
    case 'attach': {
      const ticket = picked(world.tickets, step.pick);
      return (
        ticket && attach(world, process, ticket, { timeout: step.timeout, localOwner: ownerIn(process, step.owner) })
      );
    }
    case 'force release':
      return forceRelease(world, process, namesOf(step.target)[0]);
    case 'steal':
      return steal(world, process, namesOf(step.target)[0], ownerIn(process, step.owner));
    case 'request revoke':
      return requestRevoke(world, process, namesOf(step.target)[0]);
    case 'close session':
      return closeSession(world, process, world.processAt(step.of));
    case 'close':
      return close(world, process, step.gracePeriod);
    default:
      step satisfies never;
  }
}

export function forceRelease(world: ScenarioWorld, process: Process, name: string, token?: number): void {
  world.leases.begin({ kind: 'force', name, id: undefined, from: world.now });
  makeCall(world, process, {
    kind: 'force release',
    names: [name],
    text: `force-releases ${name}`,
    limitMs: world.ttlMs,
    start: () => process.provider.forceRelease(name, { ...operator, token }),
    resolved: ({ tokens }) => {
      for (const hold of world.holds) if (tokens.includes(hold.token)) hold.forcedAtMs ??= world.now;
    },
  });
}

const isAbortable = ({ isPending, isWorking, isRequest, kind }: Call): boolean =>
  isPending &&
  (kind === 'lead' || kind === 'upgrade' || kind === 'lease' || (isRequest && !isWorking && kind !== 'steal'));

/** If the process has nothing for its step, another one takes the step. */
function ownOrAny<T extends { readonly process: Process }>(list: readonly T[], process: Process): readonly T[] {
  const own = list.filter((each) => each.process === process);
  return own.length > 0 ? own : list.filter((each) => each.process.canAct);
}

const ownerIn = ({ name }: Process, owner: string | undefined): string | undefined => owner && `${owner}@${name}`;

const picked = <T>(list: readonly T[], pick: number): T | undefined => list.at(-1 - (pick % list.length));

function convert(
  world: ScenarioWorld,
  hold: Hold,
  kind: 'upgrade' | 'try upgrade' | 'downgrade',
  timeout?: number,
): void {
  const { handle, process } = hold;
  if (!(handle instanceof ReaderWriterHandle)) return;
  const { mode } = hold;
  if (kind !== 'downgrade' && hold.upgrades.some(({ isPending }) => isPending))
    world.journal.count('two upgrades at once');
  const call = makeCall(world, process, {
    kind,
    names: [hold.lock],
    terms: timeout === undefined ? {} : { timeout },
    text: `${kind} ${hold.name}${timeout === undefined ? '' : ` with timeout ${timeout}`}`,
    limitMs: kind === 'upgrade' && timeout !== 0 ? timeout : world.ttlMs,
    start: ({ signal }): Promise<unknown> => {
      if (kind === 'downgrade') return handle.downgrade();
      return kind === 'upgrade' ? handle.upgrade({ timeout, signal }) : handle.tryUpgrade({ signal });
    },
    resolved: (isUpgraded, ended) => {
      if (isUpgraded === false) return;
      world.journal.count(kind === 'downgrade' ? 'downgrade' : 'upgrade');
      if (kind !== 'downgrade' && hold.mode === 'write') checkGrant(world, hold, ended);
    },
  });
  call.converted = hold;
  // A downgrade changes the mode at once, unless it is refused.
  if (hold.mode !== mode) withdrawUpgrades(hold);
  if (kind !== 'downgrade') hold.upgrades.push(call);
  if (hold.isLost) call.dueIn(slackMs, 'late-loss');
}

function steal(world: ScenarioWorld, process: Process, name: string, localOwner: string | undefined): void {
  const { provider } = process;
  if (name === 's') return;
  world.leases.begin({ kind: 'force', name, id: undefined, from: world.now });
  makeCall(world, process, {
    kind: 'steal',
    names: [name],
    terms: localOwner === undefined ? {} : { localOwner },
    text: `steals ${name}${localOwner === undefined ? '' : ` for ${localOwner}`}`,
    limitMs: world.ttlMs,
    start: () => (name === 'rw' ? provider.stealWriteLock(name, operator) : provider.stealLock(name, operator)),
    resolved: (handle, call) => keep(world, call, handle),
  });
}

function requestRevoke(world: ScenarioWorld, process: Process, name: string): void {
  makeCall(world, process, {
    kind: 'request revoke',
    names: [],
    text: `asks for the release of ${name}`,
    limitMs: world.ttlMs,
    start: () => process.provider.requestRevoke(name, operator),
  });
}

function closeSession(world: ScenarioWorld, process: Process, victim: Process): void {
  const { provider } = process;
  world.hadFaults = true;
  makeCall(world, process, {
    kind: 'query',
    names: [],
    text: 'lists the sessions',
    start: () => provider.sessions({ consistency: 'local' }),
    resolved: ({ sessions }) => {
      const session = sessions.findLast(({ label }) => label === victim.host)?.session;
      if (session === undefined || !process.canAct) return;
      makeCall(world, process, {
        kind: 'close session',
        names: [],
        text: `closes the session of ${victim.name}`,
        limitMs: world.ttlMs,
        start: () => provider.closeSession(session, operator),
        resolved: () => world.journal.count('session closed by an operator'),
      });
    },
  });
}
