import { store, stored } from './storage.ts';

const themes = ['system', 'light', 'dark'] as const;
type Theme = (typeof themes)[number];

const key = 'holdfast-theme';

/** Lets a button switch between the colours of the system, light and dark. The browser remembers the choice. */
export function offerThemes(button: HTMLElement): void {
  const show = (theme: Theme): void => {
    if (theme === 'system') document.documentElement.removeAttribute('data-theme');
    else document.documentElement.setAttribute('data-theme', theme);
    button.textContent = `Colours: ${theme}`;
  };
  let chosen = themes.find((theme) => theme === stored(key)) ?? 'system';
  show(chosen);
  button.addEventListener('click', () => {
    chosen = themes[(themes.indexOf(chosen) + 1) % themes.length] ?? 'system';
    store(key, chosen);
    show(chosen);
  });
}
