/**
 * Finds the bugs that pick the wrong one of several: another property or variable of the same type, the first element
 * instead of the indexed one, or a call without its optional part. A test with one key, partition or offset misses
 * them. Types come from the TypeScript compiler.
 */
import { type Expression, type Identifier, type Node, type SourceFile, SyntaxKind } from "typescript/ast";
import * as is from "typescript/ast/is";
import { type Checker, SymbolFlags, type Type, TypeFlags } from "typescript/sync";
import type { TypedKind } from "./kinds.ts";

export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface TypedEdit extends Span {
  readonly kind: TypedKind;
  readonly file: string;
  readonly original: string;
  readonly replacement: string;
  /** The expression around the edit that a run-time switch can replace as a whole. */
  readonly switched: Span;
}

interface Finding {
  readonly kind: TypedKind;
  readonly span: Span;
  readonly replacement: string;
  readonly switched: Node;
}

interface Variable {
  readonly name: Identifier;
  readonly scope: Node;
  readonly declarationEnd: number;
  readonly type: Type;
}

const spanOf = (node: Node): Span => ({ start: node.getStart(), end: node.end });
const wordsOf = (name: string) => name.split(/(?=[A-Z])|[_#]/).map((word) => word.toLowerCase());
const hasFlag = (type: Type, flag: TypeFlags): boolean =>
  type.isUnionType() ? type.getTypes().some((member) => hasFlag(member, flag)) : (type.flags & flag) !== 0;

/** The name that is easiest to confuse with `name`: for `firstOffset`, `lastOffset` rather than `count`. */
function mostSimilar(name: string, others: readonly string[]): string | undefined {
  const sharedWords = (other: string) => wordsOf(other).filter((word) => wordsOf(name).includes(word)).length;
  return others.filter((other) => other !== name).toSorted((a, b) => sharedWords(b) - sharedWords(a))[0];
}

function isAssigned(node: Node): boolean {
  const { parent } = node;
  if (is.isBinaryExpression(parent)) return parent.left === node && is.isAssignmentOperator(parent.operatorToken.kind);
  if (is.isPrefixUnaryExpression(parent) || is.isPostfixUnaryExpression(parent))
    return parent.operator === SyntaxKind.PlusPlusToken || parent.operator === SyntaxKind.MinusMinusToken;
  return is.isDeleteExpression(parent) || (is.isForOfStatement(parent) && parent.initializer === node);
}

/**
 * A switch is a conditional expression, which cannot stand everywhere. In `a?.b.c()`, one around `a?.b` would end the
 * optional chain early, and one around `a?.b.c` would lose `this`. In `a.b += 1`, it could not be assigned to.
 */
function switchable(node: Node): Node {
  const { parent } = node;
  const isLink =
    is.isPropertyAccessExpression(parent) || is.isElementAccessExpression(parent) || is.isCallExpression(parent);
  const continues = (isLink && parent.expression === node) || is.isNonNullExpression(parent);
  return continues || isAssigned(node) ? switchable(parent) : node;
}

/** Types, imports, the names of JSX tags, and the targets of a destructuring assignment compute no value. */
function computesNothing(node: Node): boolean {
  const isPattern = (is.isArrayLiteralExpression(node) || is.isObjectLiteralExpression(node)) && isAssigned(node);
  const isTagName = "tagName" in node.parent && node.parent.tagName === node;
  const isDeclaration = is.isImportDeclaration(node) || is.isExportDeclaration(node) || is.isInterfaceDeclaration(node);
  return isPattern || isTagName || isDeclaration || is.isTypeNode(node);
}

function descendantsOf(root: Node, found: Node[] = []): Node[] {
  root.forEachChild((child) => {
    if (computesNothing(child)) return;
    found.push(child);
    descendantsOf(child, found);
  });
  return found;
}

/** The parameters and local variables. Swapping a module's constants is rarely a plausible mistake. */
function variablesAmong(nodes: readonly Node[], checker: Checker): Variable[] {
  const declared = nodes.flatMap((node) => {
    const isVariable = is.isVariableDeclaration(node) || is.isParameterDeclaration(node) || is.isBindingElement(node);
    if (!isVariable || node.name === undefined || !is.isIdentifier(node.name)) return [];
    let declaration: Node = node;
    while (is.isBindingElement(declaration)) declaration = declaration.parent.parent;
    let scope = declaration.parent;
    while (is.isVariableDeclarationList(scope) || is.isVariableStatement(scope)) scope = scope.parent;
    return is.isSourceFile(scope) ? [] : [{ name: node.name, scope, declarationEnd: declaration.end }];
  });
  const types = checker.getTypeAtLocation(declared.map(({ name }) => name));
  return declared.map((variable, at) => ({ ...variable, type: types[at]! }));
}

function siblingVariable(node: Identifier, variables: readonly Variable[]): Finding[] {
  const { parent } = node;
  const isShorthand = is.isShorthandPropertyAssignment(parent);
  const isName = (["name", "propertyName", "label"] as const).some((key) => Reflect.get(parent, key) === node);
  if ((isName && !isShorthand) || isAssigned(node)) return [];
  const visible = variables.filter(({ scope, declarationEnd }) => declarationEnd <= node.pos && node.end <= scope.end);
  // A later declaration hides an earlier one of the same name.
  const byName = new Map(visible.map((variable) => [variable.name.text, variable]));
  const type = byName.get(node.text)?.type;
  const alike = [...byName].filter(([, variable]) => variable.type === type).map(([name]) => name);
  const sibling = mostSimilar(node.text, alike.toReversed());
  if (sibling === undefined) return [];
  const replacement = isShorthand ? `${node.text}: ${sibling}` : sibling;
  const switched = switchable(isShorthand ? parent.parent : node);
  return [{ kind: "sibling-variable", span: spanOf(node), replacement, switched }];
}

/** A library's properties are left out, because many are synonyms, such as a buffer's `length` and `byteLength`. */
function ownPropertiesOf(type: Type, checker: Checker): Map<string, Type> {
  const symbols = checker
    .getPropertiesOfType(checker.getNonNullableType(type))
    .filter(({ flags }) => (flags & SymbolFlags.Method) === 0)
    .filter(({ declarations }) => !declarations.some(({ path }) => /\/node_modules\/|\.d\.ts$/.test(path)));
  const types = checker.getTypeOfSymbol(symbols);
  // The compiler puts a class's number before a private name, as in `__#12@#size`.
  return new Map(symbols.map(({ name }, at) => [name.replace(/^.*@#/s, "#"), types[at]!]));
}

function siblingProperties(nodes: readonly Node[], checker: Checker): Finding[] {
  const accesses = nodes.filter((node) => is.isPropertyAccessExpression(node));
  const owners = checker.getTypeAtLocation(accesses.map(({ expression }) => expression));
  const propertiesByOwner = new Map([...new Set(owners)].map((owner) => [owner, ownPropertiesOf(owner, checker)]));
  return accesses.flatMap((access, at): Finding[] => {
    const properties = propertiesByOwner.get(owners[at]!)!;
    const type = properties.get(access.name.text);
    const alike = [...properties.keys()].filter((name) => properties.get(name) === type && /^#?[\w$]+$/.test(name));
    const sibling = mostSimilar(access.name.text, alike);
    if (sibling === undefined) return [];
    return [
      { kind: "sibling-property", span: spanOf(access.name), replacement: sibling, switched: switchable(access) },
    ];
  });
}

/** The `index` of `list[index]` or `list.at(index)`. */
function indexOf(node: Node): Expression | undefined {
  if (is.isElementAccessExpression(node)) return node.argumentExpression;
  if (!is.isCallExpression(node) || !is.isPropertyAccessExpression(node.expression)) return undefined;
  return node.expression.name.text === "at" ? node.arguments[0] : undefined;
}

function constantIndex(node: Node, checker: Checker): Finding[] {
  const index = indexOf(node);
  if (index === undefined || is.isNumericLiteral(index)) return [];
  if (!hasFlag(checker.getTypeAtLocation(index), TypeFlags.NumberLike)) return [];
  return [{ kind: "constant-index", span: spanOf(index), replacement: "0", switched: index }];
}

/** Removes an element of a list and the comma after it. */
function omission(kind: TypedKind, element: Node): Finding {
  const comma = /^\s*,/.exec(element.getSourceFile().text.slice(element.end))?.[0] ?? "";
  const span = { start: element.getStart(), end: element.end + comma.length };
  return { kind, span, replacement: "", switched: switchable(element.parent) };
}

function omittedArgument(node: Node, checker: Checker): Finding[] {
  if (!is.isCallExpression(node) && !is.isNewExpression(node)) return [];
  const last = node.arguments?.at(-1);
  if (last === undefined || is.isSpreadElement(last) || node.expression.kind === SyntaxKind.SuperKeyword) return [];
  const expected = checker.getContextualType(last);
  return expected !== undefined && hasFlag(expected, TypeFlags.Undefined) ? [omission("omitted-argument", last)] : [];
}

function omittedProperties(node: Node, checker: Checker): Finding[] {
  if (!is.isObjectLiteralExpression(node)) return [];
  const expected = checker.getContextualType(node);
  const alternatives = expected?.isUnionType() ? expected.getTypes() : expected === undefined ? [] : [expected];
  const symbols = alternatives.flatMap((type) => checker.getPropertiesOfType(type));
  const optional = new Set(symbols.filter(({ flags }) => (flags & SymbolFlags.Optional) !== 0).map(({ name }) => name));
  return [...node.properties]
    .filter((property) =>
      // An optional property is often written as `...(topic === undefined ? {} : { topic })`.
      is.isSpreadAssignment(property)
        ? is.isParenthesizedExpression(property.expression)
        : optional.has(property.name.getText()),
    )
    .map((property) => omission("omitted-property", property));
}

/** Each place gets at most one edit of a kind. A few of them do not compile; `TypedSources.compiles` finds those. */
export function findTypedEdits(file: string, source: SourceFile, checker: Checker): TypedEdit[] {
  const nodes = descendantsOf(source);
  const variables = variablesAmong(nodes, checker);
  const findings = nodes.flatMap((node) => [
    ...(is.isIdentifier(node) ? siblingVariable(node, variables) : []),
    ...constantIndex(node, checker),
    ...omittedArgument(node, checker),
    ...omittedProperties(node, checker),
  ]);
  return [...findings, ...siblingProperties(nodes, checker)]
    // The bundler finds threads, assets and lazy modules by their literal text.
    .filter(({ switched }) => is.isExpression(switched) && !/\bimport[.(]/.test(switched.getText()))
    .map(({ kind, span, replacement, switched }) => {
      const original = source.text.slice(span.start, span.end);
      return { kind, file, ...span, original, replacement, switched: spanOf(switched) };
    });
}
