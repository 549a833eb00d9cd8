import { SqlError } from "./errors.ts";
import { type Token, tokenize } from "./lexer.ts";
import { SCRIPT_CHARS_MAX } from "./limits.ts";
import { RESERVED_WORDS } from "./names.ts";

const REFERENCE = /\$(\$?)\{([\w@]+)\}/g;
const LITERAL_WORDS = new Set(["TRUE", "FALSE", "NULL"]);

/** Whether the statement's meaning can depend on the session's variables. */
export function hasVariables(tokens: readonly Token[]): boolean {
  const isReference = ([, escape]: RegExpExecArray) => escape === "";
  return tokens.some(
    ({ kind, value }) =>
      kind === "variable" ||
      ((kind === "string" || kind === "quoted") && [...value.matchAll(REFERENCE)].some(isReference)),
  );
}

/** XL3: a variable becomes one token or part of one, so its value cannot change the statement's structure. */
export function substituteVariables(tokens: readonly Token[], variables?: ReadonlyMap<string, string>): Token[] {
  const values = new Map(Array.from(variables ?? [], ([name, value]) => [name.toUpperCase(), value]));
  let addedChars = 0;
  const valueOf = (name: string, { at }: Token) => {
    const value = values.get(name.toUpperCase());
    addedChars += value?.length ?? 0;
    if (addedChars > SCRIPT_CHARS_MAX)
      throw new SqlError(`variables add over ${SCRIPT_CHARS_MAX} characters to this statement; shorten them`, at);
    return value;
  };
  return tokens.map((token) => {
    if (token.kind === "variable") {
      const name = token.text.slice(2, -1);
      const value = valueOf(name, token);
      if (value === undefined)
        throw new SqlError(`variable ${name} is not defined; run DEFINE ${name} = '...' first`, token.at);
      return tokenOf(value, token);
    }
    if (variables === undefined || (token.kind !== "string" && token.kind !== "quoted")) return token;
    // An undefined variable stays, because connector settings use the same syntax.
    const value = token.value.replaceAll(REFERENCE, (whole, escape: string, name: string) =>
      escape === "" ? (valueOf(name, token) ?? whole) : whole.slice(1),
    );
    return { ...token, value };
  });
}

function tokenOf(value: string, { text, at }: Token): Token {
  const [first, second, third] = tokenize(value) as [Token, ...Token[]];
  if (first.text === "-" && second?.kind === "number" && third?.kind === "end")
    return { kind: "number", value: `-${second.value}`, text: value, at };
  const isName = first.kind === "word" && (!RESERVED_WORDS.has(first.value) || LITERAL_WORDS.has(first.value));
  if (second?.kind === "end" && (isName || ["quoted", "string", "number"].includes(first.kind)))
    return { ...first, at };
  throw new SqlError(`${text} must be one name or literal; write '${text}' to use its value as a string`, at);
}
