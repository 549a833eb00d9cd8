/** Recognizes `HAVING COUNT(*) = 1`, the usual way to pass on only the first record of each key (XP35). */
import { type Expression, findNodes } from "../language/expression.ts";
import type { Query } from "../language/statement.ts";

const ONLY_ONE = new Set(["COUNT = 1", "COUNT <= 1", "COUNT < 2", "1 = COUNT", "1 >= COUNT", "2 > COUNT"]);

export const DEDUPLICATION_ADVICE =
  "HAVING with a count of 1 removes a key from the table when it repeats, instead of keeping one copy. For one row " +
  "per key, remove HAVING. For one event per key, read the table's topic as a stream; that needs EMIT CHANGES, an " +
  "uncompacted topic, and statestore.cache.max.bytes at 0, which is the default for this query.";

function operandOf(node: Expression): string {
  if (node.kind === "number") return String(Number(node.text));
  return node.kind === "call" ? node.name : "";
}

function isCountOfOne(node: Expression): boolean {
  return node.kind === "binary" && ONLY_ONE.has(`${operandOf(node.left)} ${node.operator} ${operandOf(node.right)}`);
}

export function deduplicates({ having }: Query): boolean {
  return having !== null && findNodes(having, isCountOfOne).length > 0;
}
