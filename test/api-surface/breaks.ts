import type { Direction, Member, Signature, Surface, TypeSurface, Values } from './surface.ts';

/** What of the released surface a program could rely on and cannot any more; empty if only additions were made. */
export function breaks(released: Surface, present: Surface): readonly string[] {
  const found: string[] = [];
  for (const [entry, names] of Object.entries(released.entries)) {
    const kept = present.entries[entry];
    if (kept === undefined) found.push(`the entry ${entry} is gone`);
    else found.push(...names.filter((name) => !kept.includes(name)).map((name) => `${entry} does not export ${name}`));
  }
  for (const [name, type] of Object.entries(released.types)) {
    const kept = present.types[name];
    if (kept === undefined) found.push(`the type ${name} is gone`);
    else found.push(...typeBreaks(type, kept).map((text) => `${name}${text}`));
  }
  return found;
}

function typeBreaks(released: TypeSurface, present: TypeSurface): readonly string[] {
  const { direction } = released;
  if (released.members === undefined) return valueBreaks(released.values ?? [], present.values ?? [], direction);
  const found: string[] = [];
  for (const [name, member] of Object.entries(released.members)) {
    const kept = present.members?.[name];
    if (kept === undefined) found.push(`.${name} is gone`);
    else found.push(...memberBreaks(member, kept, direction).map((text) => `.${name}${text}`));
  }
  for (const [name, member] of Object.entries(present.members ?? {})) {
    if (direction !== 'taken' || name in released.members || !isDemanded(member)) continue;
    found.push(`.${name} is new and must be passed`);
  }
  return found;
}

const isProperty = (member: Member): member is Values => !('calls' in member);

const isDemanded = (member: Member): boolean => !isProperty(member) || !member.includes('absent');

function memberBreaks(released: Member, present: Member, direction: Direction): readonly string[] {
  if (isProperty(released) && isProperty(present)) return valueBreaks(released, present, direction);
  if (isProperty(released) || isProperty(present)) return [' is a method on one side only'];
  return released.calls.flatMap((call, place) => {
    const ways = present.calls.map((kept) => callBreaks(call, kept, direction));
    return ways.some((way) => way.length === 0) ? [] : (ways[place] ?? ways[0] ?? [' cannot be called']);
  });
}

/** Who calls the method of a type that callers pass in is the library: then both directions are turned round. */
function callBreaks(released: Signature, present: Signature, direction: Direction): readonly string[] {
  const [taken, given]: readonly Direction[] = direction === 'taken' ? ['given', 'taken'] : ['taken', 'given'];
  const found = released.takes.flatMap((values, place) => {
    const where = `(argument ${place + 1})`;
    const kept = present.takes[place];
    if (kept === undefined) return direction === 'taken' ? [] : [`${where} is gone`];
    return valueBreaks(values, kept, taken ?? 'taken').map((text) => where + text);
  });
  const further = present.takes.slice(released.takes.length).filter((values) => !values.includes('absent'));
  if (direction !== 'taken' && further.length > 0) found.push(' needs a further argument');
  return [...found, ...valueBreaks(released.gives, present.gives, given ?? 'given').map((text) => `()${text}`)];
}

/** Nothing may be missing, but that something may be absent; what is handed out may gain names and kinds only. */
function valueBreaks(released: Values, present: Values, direction: Direction): readonly string[] {
  if (direction === 'given' && hasBecomeCallable(released, present)) return [];
  const isKept = (value: string): boolean =>
    present.includes(value) || (direction === 'taken' && present.some((other) => mayReturnMore(value, other)));
  const missing = released.filter((value) => !isKept(value) && !(direction === 'given' && isNothing(value)));
  const found = missing.map((value) => (value === 'absent' ? ' has become required' : ` has lost ${value}`));
  if (direction === 'taken') return found;
  const surprising = present.filter((value) => !released.includes(value) && !isNameOrKind(value));
  return [...found, ...surprising.map((value) => ` may be ${value}, which callers do not expect`)];
}

/** Of a function that callers pass in: it gets the same arguments, and everything that it could return is still allowed. */
function mayReturnMore(released: string, present: string): boolean {
  const [takes, gives, ...more] = released.split(' => ');
  const [presentTakes, presentGives = ''] = present.split(' => ');
  if (gives === undefined || more.length > 0 || takes !== presentTakes) return false;
  return gives.split(' | ').every((value) => presentGives.split(' | ').includes(value));
}

/** Listeners that callers get: `(...args: any[]) => void` fits wherever `(...args: never) => void` did. */
const hasBecomeCallable = (released: Values, present: Values): boolean =>
  released.join() === 'Array<(absent | never) => void>' && present.join() === 'Array<(absent | Array<any>) => void>';

const isNothing = (value: string): boolean => /^(absent|null|undefined|Promise<(null|undefined)>)$/.test(value);

/** A further text of a union of texts, or a further kind of a union of kinds: callers have a default for these. */
const isNameOrKind = (value: string): boolean => /^(Promise<)?("|[\w.]+\[kind=)/.test(value);
