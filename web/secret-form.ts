import { element } from './elements.ts';
import { offerSecret } from './secret.ts';

/** Asks for the secret, for people who have its file but not the whole address. */
export function secretForm(entered: () => void): HTMLElement {
  const field = element('input', { type: 'password', required: '', autocomplete: 'current-password' });
  const form = element(
    'form',
    { class: 'secret', hidden: '' },
    element('label', {}, 'Secret', field),
    element('button', { type: 'submit' }, 'Open'),
  );
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    offerSecret(field.value, 'form');
    field.value = '';
    entered();
  });
  return form;
}
