import { type Child, element } from './elements.ts';

export interface Column {
  readonly title: string;
  /** Numbers are aligned to the right. */
  readonly isNumber?: boolean;
}

export interface Row {
  /** Distinguishes the row from others. */
  readonly key: string;
  /** One for each column. Cells that are undefined are left out on small screens. */
  readonly cells: readonly Child[];
}

/** A table that becomes a list on small screens, where each cell repeats the title of its column. */
export const table = (caption: string, columns: readonly Column[], rows: readonly Row[]): HTMLElement =>
  element(
    'table',
    {},
    element('caption', { class: 'unseen' }, caption),
    element(
      'thead',
      {},
      element(
        'tr',
        {},
        columns.map(({ title, isNumber }) => element('th', { scope: 'col', class: numberClass(isNumber) }, title)),
      ),
    ),
    element(
      'tbody',
      {},
      rows.map(({ key, cells }) =>
        element(
          'tr',
          { 'data-key': key },
          columns.map(({ title, isNumber }, at) =>
            element('td', { 'data-title': title, class: numberClass(isNumber) }, cells[at]),
          ),
        ),
      ),
    ),
  );

const numberClass = (isNumber: boolean | undefined): string | undefined => (isNumber === true ? 'number' : undefined);

/** A part of the page with a heading. */
export const section = (
  name: string,
  heading: string,
  { remark, content }: { readonly remark?: Child; readonly content: readonly Child[] },
): HTMLElement =>
  element(
    'section',
    { class: name, 'aria-label': heading },
    element(
      'div',
      { class: 'title' },
      element('h2', { tabindex: '-1' }, heading),
      element('p', { class: 'remark' }, remark),
    ),
    content,
  );

export const quiet = (...text: readonly Child[]): HTMLElement => element('p', { class: 'quiet' }, text);
