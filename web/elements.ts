/** What an element can contain. Text always becomes a text node. */
export type Child = Node | string | undefined | readonly Child[];

type Attributes = Readonly<Record<string, string | undefined>>;

/** Makes an element. Attributes that are undefined are left out. */
export function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Attributes,
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) if (value !== undefined) made.setAttribute(name, value);
  append(made, children);
  return made;
}

function append(parent: Element, children: readonly Child[]): void {
  for (const child of children) {
    if (child === undefined) continue;
    if (typeof child === 'string' || child instanceof Node) parent.append(child);
    else append(parent, child);
  }
}

/**
 * Makes the content of `parent` equal to `children`, and changes only what differs, so that selections, scrolled places
 * and fields with their text stay. Elements with different `data-key` are never changed into each other.
 */
export function update(parent: Element, ...children: readonly Child[]): void {
  const focused = document.activeElement?.getAttribute('data-focus') ?? undefined;
  const hadFocus = parent.contains(document.activeElement);
  const fresh = document.createElement('div');
  append(fresh, children);
  adapt(parent, fresh);
  if (focused !== undefined && document.activeElement?.getAttribute('data-focus') !== focused) focusOn(focused);
  if (hadFocus && !parent.contains(document.activeElement)) focusOnHeading(parent);
}

/** Moves the focus to the heading above or in this element, so that the next Tab does not begin at the top of the page. */
export function focusOnHeading(place: Element): void {
  (place.closest('section, article') ?? place).querySelector<HTMLElement>('h1, h2')?.focus({ preventScroll: true });
}

/** Moves the focus to the element with this `data-focus`. Returns false if there is none. */
export function focusOn(name: string): boolean {
  const found = [...document.querySelectorAll<HTMLElement>('[data-focus]')].find(
    (candidate) => candidate.getAttribute('data-focus') === name,
  );
  found?.focus({ preventScroll: true });
  return found !== undefined;
}

function adapt(old: Element, fresh: Element): void {
  const wanted = [...fresh.childNodes];
  for (const [at, node] of wanted.entries()) {
    const present = old.childNodes[at];
    if (present === undefined) old.append(node);
    else if (!isAlike(present, node)) present.replaceWith(node);
    else if (present instanceof Element && node instanceof Element) {
      adaptAttributes(present, node);
      adapt(present, node);
    } else if (present.nodeValue !== node.nodeValue) present.nodeValue = node.nodeValue;
  }
  while (old.childNodes.length > wanted.length) old.lastChild?.remove();
}

const isAlike = (old: Node, fresh: Node): boolean =>
  old.nodeName === fresh.nodeName &&
  (!(old instanceof Element) ||
    !(fresh instanceof Element) ||
    old.getAttribute('data-key') === fresh.getAttribute('data-key'));

function adaptAttributes(old: Element, fresh: Element): void {
  for (const { name } of [...old.attributes]) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
}
