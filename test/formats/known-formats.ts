import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { visit } from '../repo/source.ts';

const treeOf = (path: string): ts.SourceFile => {
  const file = fileURLToPath(new URL(`../../${path}`, import.meta.url));
  return ts.createSourceFile(path, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
};

/** The values of the constant object `name`, which must be there. */
function constantsIn(path: string, name: string): readonly string[] {
  const found: string[] = [];
  visit(treeOf(path), (node) => {
    if (!ts.isVariableDeclaration(node) || node.name.getText() !== name || node.initializer === undefined) return;
    visit(node.initializer, (value) => {
      if (ts.isPropertyAssignment(value)) found.push(value.initializer.getText().replaceAll("'", ''));
    });
  });
  if (found.length === 0) throw new Error(`${path} has no object ${name}: tell this test where its numbers are`);
  return found;
}

/** The numbers that begin the formats in the tables of a file. */
function formatNumbersIn(path: string): readonly string[] {
  const constants = new Map<string, string>();
  const found: string[] = [];
  visit(treeOf(path), (node) => {
    if (ts.isVariableDeclaration(node) && node.initializer !== undefined && ts.isNumericLiteral(node.initializer)) {
      constants.set(node.name.getText(), node.initializer.text);
    }
  });
  visit(treeOf(path), (node) => {
    if (!ts.isPropertyAssignment(node) || !ts.isArrayLiteralExpression(node.initializer)) return;
    const several = node.initializer.elements.filter(ts.isArrayLiteralExpression);
    for (const format of several.length > 0 ? several : [node.initializer]) {
      const first = format.elements[0]?.getText() ?? '';
      found.push(constants.get(first) ?? first);
    }
  });
  if (found.length === 0) throw new Error(`${path} has no formats: tell this test where their numbers are`);
  return found;
}

/** The texts in the constant `name`, which must be there. */
function textsIn(path: string, name: string): readonly string[] {
  const found: string[] = [];
  visit(treeOf(path), (node) => {
    if (!ts.isVariableDeclaration(node) || node.name.getText() !== name || node.initializer === undefined) return;
    visit(node.initializer, (value) => {
      if (ts.isStringLiteral(value)) found.push(value.text);
    });
  });
  if (found.length === 0) throw new Error(`${path} has no list ${name}: tell this test where its texts are`);
  return found;
}

/** All that the types of a file call `kind`; or one of its types alone. */
function kindsIn(path: string, type?: string): readonly string[] {
  const found = new Set<string>();
  const isMeant = (node: ts.Node): boolean =>
    type === undefined
      ? ts.isSourceFile(node)
      : (ts.isTypeAliasDeclaration(node) || ts.isInterfaceDeclaration(node)) && node.name.text === type;
  const places: ts.Node[] = [];
  visit(treeOf(path), (node) => {
    if (isMeant(node)) places.push(node);
  });
  for (const place of places)
    visit(place, (node) => {
      if (!ts.isPropertySignature(node) || node.name.getText() !== 'kind' || node.type === undefined) return;
      visit(node.type, (type) => {
        if (ts.isStringLiteral(type)) found.add(type.text);
      });
    });
  if (found.size === 0) throw new Error(`${path} has no kinds: tell this test where they are`);
  return [...found];
}

/** The texts that a method or function compares what came with. */
function casesIn(path: string, method: string): readonly string[] {
  const found: string[] = [];
  visit(treeOf(path), (node) => {
    if (!(ts.isMethodDeclaration(node) || ts.isFunctionDeclaration(node)) || node.name?.getText() !== method) return;
    visit(node, (inner) => {
      if (ts.isStringLiteral(inner) && isCompared(inner.parent)) found.push(inner.text);
    });
  });
  if (found.length === 0) throw new Error(`${path} has no ${method}: tell this test where the kinds are read`);
  return found;
}

const isCompared = (node: ts.Node): boolean =>
  ts.isCaseClause(node) || (ts.isBinaryExpression(node) && !ts.isTypeOfExpression(node.left));

/** Everything that this version writes to the log, to the disk or to the network, read from its sources. */
export const knownFormats = {
  command: formatNumbersIn('src/commands/command-tuple.ts'),
  request: formatNumbersIn('src/commands/request-body.ts'),
  row: constantsIn('src/table/rows.ts', 'rowLetters'),
  'message of Raft': kindsIn('raft/message.ts'),
  // `blocked` is no format of its own: it travels as `failed`.
  'message of a client or node': kindsIn('src/protocol/client-protocol.ts').filter((kind) => kind !== 'blocked'),
  'forwarded body': casesIn('src/node/forwarding/messages.ts', 'parseForwarded'),
  'snapshot body': casesIn('src/node/snapshots/receiver.ts', 'receive'),
  'snapshot reply': casesIn('src/node/snapshots/sender.ts', 'receive'),
  'request of an administrator': [
    ...kindsIn('src/gateway/admin-request.ts'),
    ...kindsIn('src/commands/recovery.ts', 'RestorePart'),
  ],
  answer: kindsIn('src/commands/answers.ts', 'Answer'),
  query: kindsIn('src/gateway/gateway.ts', 'Query'),
} as const satisfies Readonly<Record<string, readonly string[]>>;

/** These belong to no feature level: both ends of a connection agree on them. */
export const knownBulkFrames: readonly string[] = textsIn('src/transport/bulk/frames.ts', 'kinds');
