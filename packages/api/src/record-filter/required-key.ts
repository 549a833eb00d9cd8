import { tokenizeFilter, logicOf } from "./filter-tokens.ts";

/**
 * The key that every record must have which passes a filter (FL6); null where it may have another, or where the filter cannot be read. Only a condition counts that
 * stands by itself among others that must all be met.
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
