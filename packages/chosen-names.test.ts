/**
 * Checks that user-chosen names are never looked up in a plain object, because a topic may be called `constructor`. A
 * computed access with an arbitrary string key must use a Map, or `objectOf` and `ownValue` from core. The test gets
 * the key types from the compiler, so it reports only such accesses. The compiler API is unstable, so a new version may
 * require changes here.
 */
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { SyntaxKind, type Node, type SourceFile } from "typescript/ast";
import { isBinaryExpression, isElementAccessExpression } from "typescript/ast/is";
import { API, TypeFlags, type Type } from "typescript/sync";
import { expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const PROGRAMS = ["tsconfig.json", "apps/console/tsconfig.json"];
const THIS_FILE = "packages/chosen-names.test.ts";
const ALLOWED_ACCESSORS = "packages/core/src/chosen-names.ts";

/** Only product code is checked, because tests control the names that they use. */
const isChecked = (path: string) =>
  path === THIS_FILE ||
  (/^(?:packages|apps)\/(?!.*node_modules\/)/.test(path) &&
    path !== ALLOWED_ACCESSORS &&
    !/\.(?:test|contract)\.tsx?$|\/(?:test|testdata|bench|gen)\//.test(path));

interface Access {
  readonly node: Node;
  readonly name: Node;
}

/** Finds `object[name]` and `name in object`, except with a literal name. */
function accessesIn(file: SourceFile): Access[] {
  const found: Access[] = [];
  const visit = (node: Node): void => {
    if (isElementAccessExpression(node)) found.push({ node, name: node.argumentExpression });
    else if (isBinaryExpression(node) && node.operatorToken.kind === SyntaxKind.InKeyword)
      found.push({ node, name: node.left });
    node.forEachChild(visit);
  };
  visit(file);
  return found.filter(({ name }) => name.kind !== SyntaxKind.NumericLiteral && name.kind !== SyntaxKind.StringLiteral);
}

/** Whether the type admits arbitrary strings. */
function isArbitraryString(type: Type | undefined): boolean {
  if (type === undefined) return false;
  if (type.isUnionType()) return type.getTypes().some(isArbitraryString);
  return (type.flags & (TypeFlags.String | TypeFlags.TemplateLiteral | TypeFlags.Any)) !== 0;
}

/** Lists every access with an arbitrary string key, as `path:line code`. */
function accessesByAnyName(): string[] {
  const api = new API({ cwd: ROOT });
  try {
    const snapshot = api.createSnapshot({ openProjects: PROGRAMS.map((name) => ROOT + name) });
    const seen = new Set<string>();
    return PROGRAMS.flatMap((name) => {
      const { program, checker } = snapshot.getConfiguredProject(ROOT + name)!;
      const paths = program.getSourceFileNames().filter((path) => isChecked(relative(ROOT, path)) && !seen.has(path));
      for (const path of paths) seen.add(path);
      const accesses = paths.flatMap((path) => {
        const file = program.getSourceFile(path)!;
        return accessesIn(file).map((access) => ({ ...access, file }));
      });
      const types = checker.getTypeAtLocation(accesses.map((access) => access.name));
      return accesses
        .filter((_access, at) => isArbitraryString(types[at]))
        .map(({ file, node }) => {
          const code = file.text.slice(node.getStart(file), node.end);
          const line = file.text.slice(0, node.getStart(file)).split("\n").length;
          return `${relative(ROOT, file.fileName)}:${line} ${code}`;
        });
    });
  } finally {
    api.close();
  }
}

/** Never called. Contains four accesses that the check must report, followed by some that it must allow. */
export function planted(
  byTopic: Record<string, number[]>,
  topic: string,
  column: "a" | "b",
  rows: number[][],
  at: number,
) {
  (byTopic[topic] ??= []).push(at);
  if (topic in byTopic || byTopic[`${topic}-1`] !== undefined) delete byTopic[topic];
  return [{ a: 1, b: 2 }[column], rows[at]?.[at], byTopic["orders"]];
}

// It type-checks the whole repository at the lowest CPU priority, beside the other tests, so its hang limit is longer.
test("no object is accessed with an arbitrary string key, except in the four planted cases", () => {
  const found = accessesByAnyName();
  const own = found.filter((access) => access.startsWith(THIS_FILE)).map((access) => access.replace(/^\S+ /, ""));
  expect(own).toEqual(["byTopic[topic]", "topic in byTopic", "byTopic[`${topic}-1`]", "byTopic[topic]"]);
  expect(found.filter((access) => !access.startsWith(THIS_FILE))).toEqual([]);
}, 3_600_000);
