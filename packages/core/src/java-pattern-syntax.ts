/** Rewrites a Java regular expression in the syntax that RE2 and JavaScript's Unicode mode have in common. */

const POSIX_CLASSES = new Map([
  ["Lower", "a-z"],
  ["Upper", "A-Z"],
  ["ASCII", String.raw`\x00-\x7f`],
  ["Alpha", "a-zA-Z"],
  ["Digit", "0-9"],
  ["Alnum", "a-zA-Z0-9"],
  ["Punct", String.raw`\x21-\x2f\x3a-\x40\x5b-\x60\x7b-\x7e`],
  ["Graph", String.raw`\x21-\x7e`],
  ["Print", String.raw`\x20-\x7e`],
  ["Blank", String.raw` \t`],
  ["Cntrl", String.raw`\x00-\x1f\x7f`],
  ["XDigit", "0-9a-fA-F"],
  ["Space", String.raw` \t-\r`],
]);
const HORIZONTAL_SPACE = " \\t\\xa0\u1680\u180e\u2000-\u200a\u202f\u205f\u3000";

const TOKENS =
  /\\Q.*?(?:\\E|$)|\\[pP]\{[^}]*\}|\\u[\dA-Fa-f]{4}|\\[xu]\{[\dA-Fa-f]{1,6}\}|\\.?|\[\^?\]?|\{\d+(?:,\d*)?\}|&&|./gsu;

/** Throws for constructs that both engines would accept with another meaning than Java's. */
export function portableSyntax(pattern: string): string {
  const tokens = pattern.match(TOKENS) ?? [];
  let depth = 0;
  let result = "";
  for (const [at, token] of tokens.entries()) {
    if (token.startsWith("\\")) result += escapeSequence(token, depth > 0);
    else if (token.startsWith("[")) {
      const first = token.endsWith("]") ? String.raw`\]` : "";
      if (depth === 0) result += (token.startsWith("[^") ? "[^" : "[") + first;
      else if (tokens.slice(at).filter((one) => one === "]").length <= depth) {
        // Too few closing brackets follow for a nested class.
        result += `\\${token}`;
        if (first !== "") depth--;
        continue;
      } else if (token.startsWith("[^")) throw new Error("nested negated character classes are not supported");
      else result += first;
      depth++;
    } else if (token === "]" && depth > 0) result += --depth === 0 ? "]" : "";
    else if (token === "&&" && depth > 0) throw new Error("character class intersections (&&) are not supported");
    else result += token === "]" || token === "}" ? literal(token) : token;
  }
  return result;
}

function escapeSequence(token: string, isInClass: boolean): string {
  const anyOf = (members: string, isNegated: boolean) => {
    if (isInClass && isNegated) throw new Error(`${token} inside a character class is not supported`);
    return isInClass ? members : `[${isNegated ? "^" : ""}${members}]`;
  };
  const letter = token[1] ?? "";
  if (letter === "Q") return literal(token.slice(2).replace(/\\E$/, ""));
  if (letter === "h" || letter === "H") return anyOf(HORIZONTAL_SPACE, letter === "H");
  if (letter === "e") return String.raw`\x1b`;
  if (letter === "R") return "(?:\\r\\n|[\\n-\\r\\x85\u2028\u2029])";
  if (letter === "Z") return String.raw`\n?$`;
  if ("xu".includes(letter) && token.length > 2)
    return literal(String.fromCodePoint(Number.parseInt(token.slice(2).replace("{", ""), 16)));
  if ("pP".includes(letter) && token.length > 2) {
    const members = POSIX_CLASSES.get(token.slice(3, -1));
    return members === undefined ? token.replace("{Is", "{") : anyOf(members, letter === "P");
  }
  return /^[a-zA-Z\d]?$/.test(letter) ? token : literal(token.slice(1));
}

function literal(text: string): string {
  return text.replaceAll(/[!-/:-@[-`{-~]/g, (character) => `\\x${character.charCodeAt(0).toString(16)}`);
}
