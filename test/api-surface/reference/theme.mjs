// The Markdown theme without the sections that repeat a signature, and with a list of contents on each page.
import { ReflectionKind } from 'typedoc';
import { MarkdownTheme, MarkdownThemeContext } from 'typedoc-plugin-markdown';
import { introduction, pages } from './pages.mjs';

const generated = '<!-- Generated from the comments in src by "npm run api:docs". Do not edit. -->';

export class CompactTheme extends MarkdownTheme {
  getRenderContext(page) {
    return new CompactContext(this, page, this.application.options);
  }
}

class CompactContext extends MarkdownThemeContext {
  constructor(theme, page, options) {
    super(theme, page, options);
    const { comment } = this.partials;
    const nothing = () => '';
    this.partials = {
      ...this.partials,
      signatureReturns: nothing,
      inheritance: nothing,
      memberTitle: (model) => titleOf(model).replaceAll('[', '\\['),
      comment: (model, how = {}) => {
        const summary = comment(model, { ...how, showTags: false });
        return how.showTags === false ? summary : `${summary}\n\n${this.#tags(model)}`.trim();
      },
    };
    this.templates = {
      ...this.templates,
      reflection: ({ model }) => (model.isProject() ? this.#start(model) : this.#page(model)),
    };
  }

  /** The anchor is that of the heading. A property has none, so its link leads to its owner. */
  urlTo(reflection) {
    const target = reflection.kindOf(ReflectionKind.Property) ? reflection.parent : reflection;
    const page = isExport(target) ? target.parent : target.parent.parent;
    const anchor = titleOf(target)
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-');
    return `${page === this.page.model ? '' : `${page.name}.md`}#${anchor}`;
  }

  #start(project) {
    const sections = pages.flatMap(({ page, title, about }) => [
      `## [${title}](${page}.md)`,
      `${about}.`,
      this.#contents(project.getChildByName([page])),
    ]);
    return [introduction, generated, ...sections].join('\n\n');
  }

  #page(module) {
    const { title, about, entry } = pages.find(({ page }) => page === module.name);
    const lead = `${about}. Import these from \`${entry}\`. The [start page](README.md) explains the notation.`;
    const body = this.partials
      .members(inOrder(module), { headingLevel: 2 })
      .replace(/<a id="[^"]*"><\/a> /g, '')
      .replace(/\bdocs\/([\w-]+\.md)(#[\w-]+)?/g, '[$1](../$1$2)');
    return [`# ${title}`, generated, lead, this.#contents(module), body].join('\n\n');
  }

  #contents(module) {
    return inOrder(module)
      .map((child) => `[\`${child.name}\`](${this.urlTo(child)})`)
      .join(' ·\n');
  }

  #tags(comment) {
    const textsOf = (tag) => comment.getTags(tag).map(({ content }) => this.helpers.getCommentParts(content));
    const errors = textsOf('@throws').map((text) => `- ${text.replaceAll('\n', ' ')}`);
    return [
      ...textsOf('@deprecated').map((text) => `**Deprecated.** ${text}`),
      ...textsOf('@example').map((text) => `**Example**\n\n${text}`),
      ...(errors.length > 0 ? [`**Throws**\n\n${errors.join('\n')}`] : []),
    ].join('\n\n');
  }
}

const isExport = (reflection) => reflection.parent.kindOf(ReflectionKind.Module);

/** Members have the name of their owner in their heading, so that each anchor occurs once on a page. */
function titleOf(reflection) {
  if (isExport(reflection)) return reflection.name;
  const owner = reflection.parent.name;
  return reflection.kindOf(ReflectionKind.Constructor) ? `new ${owner}()` : `${owner}.${reflection.name}()`;
}

/** What programs call comes before the types of its arguments and results. Each part is in alphabetical order. */
function inOrder({ children }) {
  const isCalled = (each) =>
    each.kindOf([ReflectionKind.Class, ReflectionKind.Function, ReflectionKind.Variable]) ||
    each.children?.some((member) => member.kindOf(ReflectionKind.Method)) === true;
  return children.toSorted(
    (a, b) => isCalled(b) - isCalled(a) || (a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1),
  );
}
