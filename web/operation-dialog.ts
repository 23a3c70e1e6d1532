import type { Done, SessionLock, SessionLocks, TextPart } from '../src/dashboard/answers.ts';
import { type Child, element, focusOnHeading, update } from './elements.ts';
import { nameText, sentence } from './names.ts';
import { ask, asServerError, change } from './server.ts';
import { duration } from './times.ts';

/** A change that an operator can make. */
export interface Operation {
  readonly operation: 'release' | 'ask' | 'close-session';
  readonly title: string;
  /** Who is affected, and how. */
  readonly affected: readonly TextPart[];
  readonly warning: string;
  /** The session that ends. The dialog names its locks. */
  readonly session?: number;
  /** What the request contains besides actor and reason. */
  readonly body: Readonly<Record<string, string | number>>;
}

/** A button that opens the dialog for this operation. */
export const operationButton = (text: string, operation: Operation): HTMLElement =>
  element(
    'button',
    {
      type: 'button',
      'data-operation': JSON.stringify(operation),
      'data-focus': `${operation.operation} ${JSON.stringify(operation.body)}`,
    },
    text,
  );

/** The last actor, so that it has to be typed only once. */
let actor = '';

/** Opens the dialog when a button of `operationButton` is used. `done` is called after a change. */
export function offerOperations(done: () => void): void {
  document.addEventListener('click', ({ target }) => {
    const button = target instanceof Element ? target.closest('button') : null;
    const text = button?.dataset['operation'];
    if (text === undefined) return;
    const place = button?.closest('article') ?? button?.closest('section') ?? document.body;
    openDialog(JSON.parse(text) as Operation, () => {
      // The button is gone if its hold or session has ended meanwhile.
      if (button?.isConnected === false && place.isConnected) focusOnHeading(place);
      done();
    });
  });
}

/** The attributes of a field that needs more than spaces. */
const filled = { required: '', pattern: '.*\\S.*', title: 'More than spaces', autocomplete: 'off' };

const sent =
  'The request is sent, and cannot be taken back. It can take effect even if you close this dialog, which opens again after a failure.';

function openDialog(operation: Operation, done: () => void): void {
  const { title, affected, warning, session } = operation;
  const locks = element('p', {}, session === undefined ? undefined : 'Its locks are being looked up.');
  if (session !== undefined) void showLocks(locks, session);
  const who = element('input', { name: 'actor', maxlength: '256', ...filled });
  const why = element('input', { name: 'reason', maxlength: '512', ...filled });
  who.value = actor;
  const result = element('p', { role: 'status' });
  const confirm = element('button', { type: 'submit', class: 'danger' }, title);
  const cancel = element('button', { type: 'button' }, 'Cancel');
  const form = element(
    'form',
    {},
    element('h2', { id: 'dialog-title' }, title),
    element('p', {}, sentence(affected, 'dialog')),
    session === undefined ? undefined : locks,
    element('p', { class: 'quiet' }, warning),
    element('label', {}, 'Your name', who),
    element('label', {}, 'Why? The reason is recorded.', why),
    result,
    element('div', { class: 'buttons' }, cancel, confirm),
  );
  const dialog = element('dialog', { 'aria-labelledby': 'dialog-title' }, form);
  cancel.addEventListener('click', () => dialog.close());
  dialog.addEventListener('close', () => {
    // A failure has opened it again meanwhile.
    if (dialog.open) return;
    dialog.remove();
    done();
  });
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    actor = who.value;
    confirm.disabled = true;
    cancel.textContent = 'Close';
    result.className = 'warning';
    update(result, sent);
    void run(operation, { actor, reason: why.value }).then(({ text, isDone }) => {
      update(result, text);
      result.className = isDone ? 'good' : 'bad';
      confirm.disabled = false;
      if (isDone) confirm.remove();
      // A key that was meant for the page must not repeat the request.
      if (!isDone && !dialog.open) show(dialog, cancel);
      else (isDone ? cancel : confirm).focus();
    });
  });
  show(dialog, actor === '' ? who : why);
}

function show(dialog: HTMLDialogElement, focused: HTMLElement): void {
  document.body.append(dialog);
  dialog.showModal();
  focused.focus();
}

/** Says what becomes of the locks of a session when it ends. */
async function showLocks(place: HTMLElement, session: number): Promise<void> {
  try {
    const { total, locks } = await ask<SessionLocks>('session-locks', { session: String(session) });
    const [kept, lost] = [locks.filter(({ sticky }) => sticky), locks.filter(({ sticky }) => !sticky)];
    const rest = total - locks.length;
    update(
      place,
      total === 0 ? 'It holds no lock.' : undefined,
      lost.length === 0 ? undefined : ['It loses ', listed(lost), '. '],
      kept.length === 0 ? undefined : ['Sticky, and still locked afterwards: ', listed(kept), '. '],
      rest > 0 ? `Of its ${rest} unlisted holds, it loses those that are not sticky.` : undefined,
    );
  } catch (error) {
    update(place, `It loses its locks, apart from sticky ones. They are unknown: ${asServerError(error).message}.`);
  }
}

const listed = (locks: readonly SessionLock[]): Child =>
  locks.map(({ name, waiting, sticky, lockDelay }, at): Child => {
    const remarks = [
      ...(waiting === 0 ? [] : [`${waiting} waiting`]),
      ...(lockDelay === undefined || sticky ? [] : [`nobody gets it for ${duration(lockDelay)}`]),
    ];
    return [at === 0 ? '' : ', ', nameText(name), remarks.length === 0 ? '' : ` (${remarks.join('; ')})`];
  });

async function run(
  { operation, body }: Operation,
  by: { readonly actor: string; readonly reason: string },
): Promise<{ readonly text: string; readonly isDone: boolean }> {
  try {
    return { text: (await change<Done>(operation, { ...body, ...by })).text, isDone: true };
  } catch (error) {
    return { text: `${asServerError(error).message}.`, isDone: false };
  }
}
