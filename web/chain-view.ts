import type { Chain, ChainParty, ChainStep } from '../src/dashboard/answers.ts';
import { type Child, element } from './elements.ts';
import { lockLink, otherHolders, ownerOf, partyName, stickyMark } from './names.ts';

/**
 * Why a request waits, one line for each step. `place` tells its links from those of other chains. `from`: the first step that
 * is shown. Undefined if nothing is left to say.
 */
export function chainView({ steps, skipped, end }: Chain, place: string, from = 0): HTMLElement | undefined {
  const locks = steps.map(({ lock }) => ({ name: lock }));
  const lines = steps.map((step, at) =>
    element('li', {}, stepText(step, lockLink(step.lock, `${place}/${at}`, locks))),
  );
  const gap = `… ${skipped} more steps, which the page of the lock shows …`;
  if (skipped > 0) lines.splice(steps.length / 2, 0, element('li', {}, gap));
  const ending = endText(end, place);
  if (lines.length <= from && ending === undefined) return undefined;
  return element(
    'div',
    { class: 'chain' },
    element('ol', {}, lines.slice(from)),
    ending === undefined ? undefined : element('p', {}, ending),
  );
}

const who = (party: ChainParty): Child => [element('b', {}, partyName(party)), ownerOf(party)];

const stepText = ({ waiter, blocker }: ChainStep, lock: Child): Child => [
  who(waiter),
  ' waits for ',
  lock,
  blockerText(blocker),
];

function blockerText(blocker: ChainStep['blocker']): Child {
  switch (blocker.kind) {
    case 'holder': {
      const { holder, holding } = blocker;
      const isSticky = holder.session === 0 && holder.lease !== true;
      return [', held by ', who(holder), otherHolders(holding), isSticky ? ['; ', stickyMark()] : undefined];
    }
    case 'queue':
      return [', behind ', who(blocker.ahead), ' in its queue'];
    case 'delay':
      return ': its lock delay has not passed';
    case 'disconnected':
      return ', and does not get it while it is disconnected';
    default:
      return blocker satisfies never;
  }
}

function endText(end: Chain['end'], place: string): Child {
  switch (end.kind) {
    case 'blocker':
      return undefined;
    case 'deadlock':
      return [
        element('span', { class: 'mark bad' }, 'Deadlock'),
        ' The chain runs in a cycle that no other holder can end. One of them has to give up or lose its lock.',
      ];
    case 'cycle':
      return 'The chain runs in a cycle, but another holder can end it by a release.';
    case 'cut':
      return 'The chain is cut here, and may go on: there is too much to check at once.';
    case 'no-owner':
      return [
        'The process of that holder waits for ',
        lockLink(end.lock, `${place}/end`),
        '. That request or the hold has no owner, so they may belong to different tasks. Owners would give the full chain.',
      ];
    default:
      return end satisfies never;
  }
}
