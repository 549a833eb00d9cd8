import { tokenizeFilter, logicOf } from "./filter-tokens.ts";

/**
 * FL6: the key that every matching record must have, from a `key =` term of a top-level conjunction. Returns null if
 * there is none or the filter cannot be tokenized.
 */
export function requiredKey(text: string): string | null {
  const words = tokenizeFilter(text);
  if ("ok" in words) return null;
  let depth = 0;
  let found: string | null = null;
  for (const [at, word] of words.entries()) {
    if (word.kind === "open") depth++;
    else if (word.kind === "close") depth--;
    if (depth > 0) continue;
    if (logicOf(word) === "or") return null;
    if (word.kind !== "word" || word.isQuoted) continue;
    const [operator, operand] = [words[at + 1], words[at + 2]];
    const isEqual = operator?.kind === "operator" && operator.text.startsWith("=");
    if (word.text !== "key" || !isEqual || operand?.kind !== "word" || logicOf(words[at - 1]) === "not") continue;
    // A record without a key equals `null`.
    if (operand.isQuoted || operand.text !== "null") found ??= operand.text;
  }
  return found;
}
