/** `ssl.principal.mapping.rules`: turns a certificate's RFC 2253 name into a user name (SA30 to SA32). */

/** Returns the user name, or null if no rule matches. */
export type PrincipalMapping = (distinguishedName: string) => string | null;

export type ParsedMapping =
  | { readonly ok: true; readonly mapping: PrincipalMapping }
  | { readonly ok: false; readonly message: string };

const RULE = /\s*(?:DEFAULT\s*|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?)\s*)(?:,\s*|$)/y;
/** An escape, a numbered group, a named group, or a `$` that is none of these. */
const REPLACEMENT_PART = /\\(.)|\$(\d+)|\$\{(\w+)\}|\$/g;
/** Escapes with a letter that mean the same in Java and JavaScript. */
const PORTABLE_ESCAPE = /^\\(?:[^A-Za-z]|[bBdDfknrsStuwWx])$/;

export function parsePrincipalMapping(text: string): ParsedMapping {
  const source = text.trim() || "DEFAULT";
  const rules: PrincipalMapping[] = [];
  const reader = new RegExp(RULE);
  while (reader.lastIndex < source.length) {
    const rest = source.slice(reader.lastIndex);
    const found = reader.exec(source);
    if (found === null) return { ok: false, message: `expected DEFAULT or RULE:pattern/replacement/[LU] at ${rest}` };
    const [, pattern, replacement = "", letterCase = ""] = found;
    try {
      rules.push(pattern === undefined ? (name) => name : compileRule(pattern, replacement, letterCase));
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      return { ok: false, message: error.message };
    }
  }
  return { ok: true, mapping: (name) => rules.reduce<string | null>((user, rule) => user ?? rule(name), null) };
}

function compileRule(javaPattern: string, replacement: string, letterCase: string): PrincipalMapping {
  const flags = javaPattern.startsWith("(?i)") ? "i" : "";
  const pattern = javaPattern.slice(flags === "" ? 0 : "(?i)".length);
  // JavaScript would accept these and match something else.
  const foreign = pattern.match(/\\.|&&|\[\^?\]/g)?.find((part) => !PORTABLE_ESCAPE.test(part));
  if (foreign !== undefined)
    throw new SyntaxError(`the pattern ${javaPattern} uses ${foreign}, which is not supported`);
  const anywhere = new RegExp(pattern, `${flags}g`);
  const anchored = new RegExp(`^(?:${pattern})$`, flags);
  if ([...replacement.matchAll(REPLACEMENT_PART)].some(([part]) => part === "$"))
    throw new SyntaxError(`the replacement ${replacement} has a $ without a group; write \\$ for the character`);
  return (name) => {
    if (!anchored.test(name)) return null;
    let user = "";
    let at = 0;
    // As in Kafka, every match is replaced, which differs from one replacement for a pattern without anchors.
    for (const match of name.matchAll(anywhere)) {
      user += name.slice(at, match.index) + expand(replacement, match);
      at = match.index + match[0].length;
    }
    user += name.slice(at);
    return letterCase === "L" ? user.toLowerCase() : letterCase === "U" ? user.toUpperCase() : user;
  };
}

/** Java's rules: a reference takes as many digits as name an existing group. Kafka keeps any other as text. */
function expand(replacement: string, match: RegExpExecArray): string {
  return replacement.replaceAll(REPLACEMENT_PART, (part, escaped?: string, digits?: string, groupName?: string) => {
    if (escaped !== undefined) return escaped;
    if (digits === undefined) return new Map(Object.entries(match.groups ?? {})).get(groupName!) ?? "";
    let length = digits.length;
    while (length > 0 && Number(digits.slice(0, length)) >= match.length) length -= 1;
    return length === 0 ? part : (match[Number(digits.slice(0, length))] ?? "") + digits.slice(length);
  });
}
