// Arranges the model of TypeDoc into the pages of `pages.mjs`, and leaves out what would only repeat itself.
import { Converter, DeclarationReflection, ReferenceType, ReflectionKind } from 'typedoc';
import { entries, pageOf, pages, unexported } from './pages.mjs';
import { CompactTheme } from './theme.mjs';

/** The base class of nodes and clients is not exported. Users know its members by this interface. */
const publicNames = { Provider: 'HoldfastProvider' };

export function load(app) {
  app.renderer.defineTheme('compact', CompactTheme);
  app.converter.on(
    Converter.EVENT_RESOLVE_BEGIN,
    (context) => {
      const declarationOf = (reflection) => context.getSymbolFromReflection(reflection)?.declarations?.[0];
      addUnexported(context);
      const exported = context.project.children.flatMap(({ children }) => children);
      for (const reflection of exported.filter(({ name }) => name === 'Holdfast')) showAsInterface(reflection);
      for (const reflection of exported) trimMembers(reflection, exported, declarationOf);
      divideIntoPages(context, declarationOf);
    },
    1_000,
  );
  app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => resolveLinks(project), -1_000);
}

/** A comment can link to any export, also to one that its file does not import. */
function resolveLinks(project) {
  const comments = Object.values(project.reflections).flatMap(({ comment }) => comment ?? []);
  const parts = comments.flatMap(({ summary, blockTags }) => [
    ...summary,
    ...blockTags.flatMap(({ content }) => content),
  ]);
  for (const link of parts.filter(({ tag }) => tag === '@link')) {
    link.target = project.children.map((page) => page.getChildByName(link.text)).find((found) => found !== undefined);
  }
}

function addUnexported(context) {
  const [program] = context.programs;
  const [main] = context.project.children.filter(({ children }) => children.some(({ name }) => name === 'Holdfast'));
  const statements = program
    .getSourceFiles()
    .flatMap(({ fileName, statements }) => (isForeign(fileName) ? [] : statements));
  context.setActiveProgram(program);
  for (const name of unexported) {
    const declaration = statements.find((statement) => statement.name?.text === name);
    context.converter.convertSymbol(context.withScope(main), context.checker.getSymbolAtLocation(declaration.name));
    main.getChildByName([name]).comment.summary.push({ kind: 'text', text: '\n\nThis type is not exported.' });
  }
}

const isForeign = (fileName) => fileName.includes('/node_modules/');

function trimMembers(owner, exported, declarationOf) {
  const { project } = owner;
  const named = (name) => exported.find((each) => each.name === (publicNames[name] ?? name));
  for (const member of [...(owner.children ?? [])]) {
    const declaration = declarationOf(member);
    const origin = declaration?.parent.name?.text;
    const isInBase = (owner.extendedTypes ?? []).some(({ name }) => named(name) !== undefined);
    const isShownElsewhere =
      isForeign(declaration?.getSourceFile().fileName ?? '') ||
      named(origin) !== undefined ||
      (isInBase && origin === 'EventSource');
    if (
      (member.inheritedFrom !== undefined && (isShownElsewhere || member.kindOf(ReflectionKind.Constructor))) ||
      isInternal(member)
    ) {
      project.removeReflection(member);
    } else if (member.getSignature !== undefined) {
      showAsProperty(member);
    }
  }
  owner.extendedTypes = owner.extendedTypes?.map((type) =>
    type.name in publicNames
      ? ReferenceType.createResolvedReference(publicNames[type.name], named(type.name), project)
      : type,
  );
}

/** Constructors and functions that are public only because other files of the package call them, or have nothing to say. */
function isInternal(member) {
  const { comment } = member.signatures?.[0] ?? {};
  if (comment === undefined)
    return member.kindOf(ReflectionKind.Constructor) && member.signatures[0].parameters?.length === 0;
  return comment.summary[0]?.text.startsWith('Internal:') === true;
}

/** The methods of an object then get sections of their own, and not rows of a table. */
function showAsInterface(variable) {
  for (const method of variable.type.declaration.children) {
    method.parent = variable;
    variable.addChild(method);
  }
  Object.assign(variable, { kind: ReflectionKind.Interface, type: undefined, defaultValue: undefined });
}

/** Getters then stand in the table of properties. */
function showAsProperty(accessor) {
  const { type, comment } = accessor.getSignature;
  Object.assign(accessor, { kind: ReflectionKind.Property, type, comment });
  accessor.project.removeReflection(accessor.getSignature);
  if (accessor.setSignature !== undefined) accessor.project.removeReflection(accessor.setSignature);
}

function divideIntoPages(context, declarationOf) {
  const { project } = context;
  const modules = [...project.children];
  const pageModules = new Map(
    pages.map((page) => [page, new DeclarationReflection(page.page, ReflectionKind.Module, project)]),
  );
  for (const pageModule of pageModules.values()) {
    project.registerReflection(pageModule, undefined, undefined);
    project.addChild(pageModule);
  }
  for (const module of modules) {
    const entry = entries.find(({ declarations }) => declarations === declarationOf(module).fileName);
    for (const reflection of [...module.children]) {
      const file = declarationOf(reflection)?.getSourceFile().fileName.split('/dist/src/').at(-1) ?? 'index.d.ts';
      const pageModule = pageModules.get(pageOf(entry.name, file));
      module.removeChild(reflection);
      reflection.parent = pageModule;
      pageModule.addChild(reflection);
    }
    project.removeReflection(module);
  }
}
