import { tokenizeFilter, logicOf } from "./filter-tokens.ts";

/**
 * FL6: the key that every matching record must have, from a `key =` term of a top-level conjunction. Returns null if
 * there is none or the filter cannot be tokenized.
 */
export function requiredKey(text: string): string | null {
  const tokens = tokenizeFilter(text);
  if ("ok" in tokens) return null;
  let depth = 0;
  let found: string | null = null;
  for (const [at, token] of tokens.entries()) {
    if (token.kind === "open") depth++;
    else if (token.kind === "close") depth--;
    if (depth > 0) continue;
    if (logicOf(token) === "or") return null;
    if (token.kind !== "word" || token.isQuoted) continue;
    const [operator, operand] = [tokens[at + 1], tokens[at + 2]];
    const isEqual = operator?.kind === "operator" && operator.text.startsWith("=");
    if (token.text !== "key" || !isEqual || operand?.kind !== "word" || logicOf(tokens[at - 1]) === "not") continue;
    // A record without a key equals `null`.
    if (operand.isQuoted || operand.text !== "null") found ??= operand.text;
  }
  return found;
}
