/** The part of TypeDoc's JSON output that the checks read. */
export interface Reflection {
  readonly name: string;
  readonly kind: number;
  readonly comment?: {
    readonly summary: readonly Text[];
    readonly blockTags?: readonly { readonly tag: string; readonly content: readonly Text[] }[];
  };
  readonly children?: readonly Reflection[];
  readonly signatures?: readonly Reflection[];
  readonly type?: { readonly name?: string; readonly declaration?: Reflection };
}

interface Text {
  readonly text: string;
  readonly tag?: string;
}

/** Values of TypeDoc's `ReflectionKind`. */
export const kinds = { variable: 32, function: 64, class: 128, method: 2_048, reference: 4_194_304 } as const;

/** An export or one of its methods, with the comments of all its overloads. */
export interface Described {
  /** `Name` or `Name.method`. */
  readonly name: string;
  readonly page: string;
  readonly reflection: Reflection;
  /** With links as `{@link Name}`. */
  readonly summary: string;
  readonly examples: readonly string[];
  readonly errors: readonly string[];
}

export const describedIn = (project: Reflection): readonly Described[] =>
  (project.children ?? []).flatMap((page) =>
    (page.children ?? []).flatMap((owner) => [
      described(page, owner.name, owner),
      ...(owner.children ?? [])
        .filter(({ kind }) => kind === kinds.method)
        .map((method) => described(page, `${owner.name}.${method.name}`, method)),
    ]),
  );

function described(page: Reflection, name: string, reflection: Reflection): Described {
  const comments = [reflection, ...(reflection.signatures ?? [])].flatMap(({ comment }) => comment ?? []);
  const textOf = (parts: readonly Text[]): string =>
    parts
      .map(({ tag, text }) => (tag === undefined ? text : `{${tag} ${text}}`))
      .join('')
      .replace(/ +/g, ' ');
  const tagged = (wanted: string): readonly (readonly Text[])[] =>
    comments.flatMap(({ blockTags = [] }) =>
      blockTags.filter(({ tag }) => tag === wanted).map(({ content }) => content),
    );
  return {
    name,
    page: page.name,
    reflection,
    summary: comments
      .map(({ summary }) => textOf(summary).replaceAll('\n', ' '))
      .join(' ')
      .trim(),
    examples: tagged('@example').map((parts) =>
      parts
        .map(({ text }) => text)
        .join('')
        .replace(/^```.*$/gm, ''),
    ),
    errors: tagged('@throws').map(textOf),
  };
}
