import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import {
  type Direction,
  isTakenByFramework,
  type Member,
  type Signature,
  type Surface,
  type TypeSurface,
  type Values,
} from './surface.ts';

/**
 * Reads the surface from the built declarations of a package. Types that are not exported appear where they are
 * used: as `Type.member`, or as `Type[kind=...]` in a union of kinds. A constructor that needs one is internal.
 */
export function declaredSurface(root: string): Surface {
  const manifest: { readonly exports: Readonly<Record<string, unknown>> } = JSON.parse(
    readFileSync(join(root, 'package.json'), 'utf8'),
  );
  const files = Object.entries(manifest.exports).flatMap(([entry, target]) => {
    const types = typesIn(target);
    return types === undefined ? [] : [[entry, join(root, types)] as const];
  });
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.NodeNext,
    strict: true,
    exactOptionalPropertyTypes: true,
    lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts'],
    types: ['node'],
    typeRoots: [join(root, 'node_modules', '@types')],
    skipLibCheck: true,
    noEmit: true,
  };
  const host = ts.createCompilerHost(options);
  // No package's type is part of the surface, and reading them all takes three times as long.
  host.resolveModuleNameLiterals = (literals, file, redirected, settings) =>
    literals.map(({ text }) =>
      text.startsWith('.') || !file.startsWith(join(root, 'dist'))
        ? ts.resolveModuleName(text, file, settings, host, undefined, redirected, ts.ModuleKind.ESNext)
        : { resolvedModule: undefined },
    );
  const program = ts.createProgram({ rootNames: files.map(([, file]) => file), options, host });
  const reader = new Reader(program.getTypeChecker(), join(root, 'dist'));
  const entries = files.map(([entry, file]) => [entry, program.getSourceFile(file)] as const);
  return reader.read(entries.flatMap(([entry, file]) => (file === undefined ? [] : [[entry, file] as const])));
}

/** The first declarations that an entry names, under whatever conditions. */
function typesIn(target: unknown): string | undefined {
  if (typeof target !== 'object' || target === null) return undefined;
  for (const [condition, value] of Object.entries(target)) {
    const found = condition === 'types' && typeof value === 'string' ? value : typesIn(value);
    if (found !== undefined) return found;
  }
  return undefined;
}

interface Found {
  readonly directions: Set<'taken' | 'given'>;
  content: Pick<TypeSurface, 'values' | 'members'>;
}

type Way = 'taken' | 'given';

/** Public in the declarations only because other files of the package call them. */
const internal: readonly string[] = ['typeof CompositeHandle.new', 'typeof TestCluster.start'];

/** Callers pass the results of these on to the package, so the options may still come to accept more. */
const makersOfOptions: readonly string[] = ['typeof optionsFromEnv'];

const isInternal = (declaration: ts.Declaration): boolean =>
  (ts.getCombinedModifierFlags(declaration) & (ts.ModifierFlags.Private | ts.ModifierFlags.Protected)) !== 0;

const turned = (way: Way): Way => (way === 'taken' ? 'given' : 'taken');

class Reader {
  readonly #checker: ts.TypeChecker;
  readonly #folder: string;
  readonly #exported: Map<ts.Symbol, string> = new Map();
  readonly #made: Set<ts.Symbol> = new Set();
  readonly #found: Map<string, Found> = new Map();

  constructor(checker: ts.TypeChecker, folder: string) {
    this.#checker = checker;
    this.#folder = folder;
  }

  read(files: readonly (readonly [string, ts.SourceFile])[]): Surface {
    const entries: Record<string, readonly string[]> = {};
    for (const [entry, file] of files) {
      const module = this.#checker.getSymbolAtLocation(file);
      const symbols = module === undefined ? [] : this.#checker.getExportsOfModule(module);
      entries[entry] = symbols.map(({ name }) => name).sort();
      for (const symbol of symbols) {
        const meant = this.#meant(symbol);
        // Two entries can export different functions under one name.
        const isTaken = [...this.#exported].some(([other, name]) => name === symbol.name && other !== meant);
        const isRenamed = isTaken && (meant.flags & ts.SymbolFlags.Function) !== 0;
        this.#exported.set(meant, isRenamed ? `${symbol.name} of ${entry}` : symbol.name);
      }
    }
    for (const symbol of this.#exported.keys()) this.#make(symbol);
    // Functions and classes first: they tell who makes the types that they mention.
    for (const [symbol, name] of this.#exported) this.#exportValue(symbol, name);
    for (const [symbol, name] of this.#exported) this.#exportType(symbol, name);
    const types: Record<string, TypeSurface> = {};
    for (const [name, { directions, content }] of [...this.#found].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const [only = 'given', other] = directions;
      const direction: Direction = other === undefined ? only : 'both';
      types[name] = { direction, ...content };
    }
    return { entries, types };
  }

  #meant(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol;
  }

  #exportValue(symbol: ts.Symbol, name: string): void {
    if (!(symbol.flags & ts.SymbolFlags.Value)) return;
    this.#named(this.#checker.getTypeOfSymbol(symbol), `typeof ${name}`, 'given');
  }

  #exportType(symbol: ts.Symbol, name: string): void {
    if (symbol.flags & ts.SymbolFlags.Type && !this.#found.has(name)) {
      this.#named(this.#checker.getDeclaredTypeOfSymbol(symbol), name, isTakenByFramework(name) ? 'taken' : 'given');
    }
  }
  /** Only the library makes instances of its classes, and of what these implement: callers pass on what they got. */
  #named(type: ts.Type, name: string, passed: Way): void {
    const way = this.#made.has(type.symbol) ? 'given' : passed;
    this.#describe(name, way, () => {
      if (type.isUnion()) return { values: this.#values(type, name, way, true) };
      const isObject = type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection);
      return isObject ? { members: this.#members(type, name, way) } : { values: [this.#text(type)] };
    });
  }

  #describe(name: string, way: Way, read: () => Found['content']): void {
    const found = this.#found.get(name) ?? { directions: new Set(), content: {} };
    if (found.directions.has(way)) return;
    this.#found.set(name, found);
    found.directions.add(way);
    found.content = read();
  }

  /** Remembers an exported class and all that it extends and implements. */
  #make(symbol: ts.Symbol): void {
    for (const declaration of symbol.declarations ?? []) {
      if (!ts.isClassDeclaration(declaration)) continue;
      this.#made.add(symbol);
      for (const base of (declaration.heritageClauses ?? []).flatMap(({ types }) => types)) {
        const made = this.#checker.getTypeAtLocation(base).symbol;
        if (made === undefined || !this.#isOurs(made)) continue;
        this.#made.add(made);
        this.#make(made);
      }
    }
  }

  #members(type: ts.Type, name: string, way: Way): Readonly<Record<string, Member>> {
    const members: Record<string, Member> = {};
    const made = type.getConstructSignatures().filter((signature) => this.#isPublic(signature, name));
    const calls = type.getCallSignatures();
    if (made.length > 0) members['new'] = { calls: made.map((call) => this.#signature(call, `${name}.new`, way)) };
    if (calls.length > 0) members['call'] = { calls: calls.map((call) => this.#signature(call, name, way)) };
    for (const property of type.getProperties().sort((a, b) => (a.name < b.name ? -1 : 1))) {
      if (property.name === 'prototype' || property.name.includes('#') || !this.#isOurs(property)) continue;
      if ((property.declarations ?? []).some(isInternal) || internal.includes(`${name}.${property.name}`)) continue;
      members[property.name.replace(/^__@(\w+)@\d+$/, '[$1]')] = this.#member(property, name, way);
    }
    return members;
  }

  #member(property: ts.Symbol, owner: string, way: Way): Member {
    const type = this.#checker.getTypeOfSymbol(property);
    const path = `${owner}.${property.name}`;
    if (property.flags & ts.SymbolFlags.Method && !(property.flags & ts.SymbolFlags.Optional)) {
      const calls = this.#checker.getNonNullableType(type).getCallSignatures();
      return { calls: calls.map((call) => this.#signature(call, path, way)) };
    }
    const values = this.#values(type, path, way);
    return property.flags & ts.SymbolFlags.Optional
      ? ['absent', ...values.filter((value) => value !== 'undefined')]
      : values;
  }

  #signature(signature: ts.Signature, path: string, way: Way): Signature {
    const takes = signature.getParameters().map((parameter, place) => {
      const values = this.#values(this.#checker.getTypeOfSymbol(parameter), `${path}(${place + 1})`, turned(way));
      const declaration = parameter.valueDeclaration;
      const isOptional =
        declaration !== undefined &&
        ts.isParameter(declaration) &&
        (declaration.questionToken !== undefined || declaration.dotDotDotToken !== undefined);
      return isOptional ? ['absent', ...values.filter((value) => value !== 'undefined')] : values;
    });
    const wayOfResult = makersOfOptions.includes(path) ? 'taken' : way;
    return { takes, gives: this.#values(signature.getReturnType(), `${path}()`, wayOfResult) };
  }

  /** Not private, and of types only that callers can have. */
  #isPublic(signature: ts.Signature, name: string): boolean {
    const declaration = signature.getDeclaration();
    if (declaration === undefined) return true;
    if (isInternal(declaration) || internal.includes(`${name}.new`)) return false;
    return declaration.parameters.every((parameter) => {
      let isPublic = true;
      const visit = (node: ts.Node): void => {
        if (ts.isTypeReferenceNode(node)) {
          const symbol = this.#checker.getSymbolAtLocation(node.typeName);
          if (symbol !== undefined && this.#isHidden(this.#meant(symbol))) isPublic = false;
        }
        ts.forEachChild(node, visit);
      };
      visit(parameter);
      return isPublic;
    });
  }

  /** Of this package and not exported; a type parameter is neither. */
  #isHidden(symbol: ts.Symbol): boolean {
    return !(symbol.flags & ts.SymbolFlags.TypeParameter) && this.#isOurs(symbol) && !this.#exported.has(symbol);
  }

  #isOurs(symbol: ts.Symbol): boolean {
    return (symbol.declarations ?? []).some((declaration) =>
      declaration.getSourceFile().fileName.startsWith(this.#folder),
    );
  }

  #values(type: ts.Type, path: string, way: Way, isOpened = false): Values {
    const alias = type.aliasSymbol === undefined ? undefined : this.#exported.get(type.aliasSymbol);
    if (alias !== undefined && !isOpened) {
      this.#named(type, alias, way);
      return [alias];
    }
    if (type.flags & ts.TypeFlags.Boolean) return ['boolean'];
    if (!type.isUnion()) return this.#one(type, path, way);
    // An intersection of kinds that exclude each other stays in a union, without any property.
    const parts = type.types.filter((part) => !part.isIntersection() || part.getProperties().length > 0);
    const values = new Set(parts.flatMap((part) => this.#one(part, path, way, true)));
    if (values.has('true') && values.has('false')) {
      values.delete('true');
      values.delete('false');
      values.add('boolean');
    }
    return [...values].sort();
  }

  /** Of a promise: each value that it may resolve to, as a promise of its own. */
  #one(type: ts.Type, path: string, way: Way, isPart = false): Values {
    const alias = type.aliasSymbol === undefined ? undefined : this.#exported.get(type.aliasSymbol);
    // All parts of a union that is an alias know that alias.
    if (alias !== undefined && !path.startsWith(alias)) {
      this.#named(type, alias, way);
      return [alias];
    }
    if (type.isIntersection() && type.getProperties().every((property) => this.#isOurs(property))) {
      return [this.#inner(type, isPart ? path + this.#mark(type, path, way) : path, way)];
    }
    const { symbol } = type;
    if (!(type.flags & ts.TypeFlags.Object) || symbol === undefined) return [this.#text(type)];
    const name = this.#exported.get(symbol);
    const args = this.#checker.getTypeArguments(type as ts.TypeReference);
    if (name !== undefined) {
      this.#named(
        symbol.flags & ts.SymbolFlags.Class ? this.#checker.getDeclaredTypeOfSymbol(symbol) : type,
        name,
        way,
      );
      return [name];
    }
    if (type.getCallSignatures().length > 0) return [this.#functionText(type, path, way)];
    if (this.#isOurs(symbol)) return [this.#inner(type, isPart ? path + this.#mark(type, path, way) : path, way)];
    if (args.length === 0) return [this.#text(type)];
    const texts = args.map((part) => this.#values(part, path, way));
    if (symbol.name === 'Promise') return (texts[0] ?? []).map((text) => `Promise<${text}>`);
    return [`${symbol.name}<${texts.map((part) => part.join(' | ')).join(', ')}>`];
  }

  /** A type without an exported name is named after the place where it occurs. */
  #inner(type: ts.Type, name: string, way: Way): string {
    this.#named(type, name, way);
    return name;
  }

  /** Tells the parts of a union apart: by their kind, or else by what they must have. */
  #mark(type: ts.Type, path: string, way: Way): string {
    const kind = type.getProperty('kind');
    if (kind !== undefined) {
      const kinds = this.#values(this.#checker.getTypeOfSymbol(kind), path, way);
      return `[kind=${kinds.join('|').replaceAll('"', '')}]`;
    }
    const needed = type.getProperties().filter(({ flags }) => !(flags & ts.SymbolFlags.Optional));
    return `{${needed
      .map(({ name }) => name)
      .sort()
      .join(',')}}`;
  }

  #functionText(type: ts.Type, path: string, way: Way): string {
    const calls = type.getCallSignatures().map((call) => {
      const { takes, gives } = this.#signature(call, path, way);
      return `(${takes.map((values) => values.join(' | ')).join(', ')}) => ${gives.join(' | ')}`;
    });
    return calls.join(' & ');
  }

  #text(type: ts.Type): string {
    return this.#checker.typeToString(type, undefined, ts.TypeFormatFlags.NoTruncation);
  }
}
