/** The tokens of a record filter, each with its start position. */
export type FilterToken =
  | { readonly kind: "open" | "close"; readonly at: number; readonly text: string }
  | { readonly kind: "logic"; readonly at: number; readonly text: "&&" | "||" | "!" }
  | { readonly kind: "operator"; readonly at: number; readonly text: FilterOperator }
  /** A quoted word is always a string, never a keyword or number. */
  | { readonly kind: "word"; readonly at: number; readonly text: string; readonly isQuoted: boolean };

export const FILTER_OPERATORS = ["===", "!==", "==", "!=", "<>", "<=", ">=", "<", ">", "="] as const;
export type FilterOperator = (typeof FILTER_OPERATORS)[number];

/** Text operators are words, so that they need no quotes: `value.name contains li`. */
export const TEXT_OPERATORS = ["contains", "startswith", "endswith"] as const;

export interface FilterError {
  readonly ok: false;
  /** The character position in the filter. */
  readonly at: number;
  readonly detail: string;
}

const SPACE = /\s/;
/** Ends a word that is not quoted; tested on the next two characters. */
const BOUNDARY = /^(?:[\s()"=<>]|![=~]|&&|\|\|)/;
const LOGIC_SYMBOLS = { "&&": "and", "||": "or", "!": "not" } as const;

/** The logical operator that a word stands for, as a keyword or as a symbol. */
export function logicOf(token: FilterToken | undefined): "and" | "or" | "not" | null {
  if (token?.kind === "logic") return LOGIC_SYMBOLS[token.text];
  if (token?.kind !== "word" || token.isQuoted) return null;
  return Object.values(LOGIC_SYMBOLS).find((keyword) => keyword === token.text.toLowerCase()) ?? null;
}

/** For an operator of another query language, which would otherwise be searched for as text. */
export function unknownOperator(text: string): string {
  return `${text} is not an operator; use =, !=, <, >, contains, startswith, endswith, exists, and, or, not, or quote it to search for the text`;
}

export function tokenizeFilter(text: string): readonly FilterToken[] | FilterError {
  const tokens: FilterToken[] = [];
  for (let at = 0; at < text.length;) {
    const character = text[at]!;
    if (SPACE.test(character)) {
      at++;
      continue;
    }
    const operator = FILTER_OPERATORS.find((known) => text.startsWith(known, at));
    const pair = text.slice(at, at + 2);
    if (pair === "=~" || (pair === "!~" && !expectsOperand(tokens)))
      return { ok: false, at, detail: unknownOperator(pair) };
    if (character === "(" || character === ")") {
      tokens.push({ kind: character === "(" ? "open" : "close", at, text: character });
      at++;
    } else if (operator !== undefined) {
      tokens.push({ kind: "operator", at, text: operator });
      at += operator.length;
    } else if (pair === "&&" || pair === "||") {
      tokens.push({ kind: "logic", at, text: pair });
      at += 2;
    } else if (character === "!" && !expectsOperand(tokens)) {
      tokens.push({ kind: "logic", at, text: character });
      at++;
    } else if (character === '"' || character === "'") {
      const quoted = readQuoted(text, at);
      if (quoted === null) return { ok: false, at, detail: "missing closing quotation mark" };
      tokens.push({ kind: "word", at, text: quoted.text, isQuoted: true });
      at = quoted.end;
    } else {
      let end = at + 1;
      // Property names may be quoted within a path: value["a b"].
      while (end < text.length && (!BOUNDARY.test(text.slice(end, end + 2)) || text[end - 1] === "[")) {
        const quoted = text[end] === '"' ? readQuoted(text, end) : null;
        end = quoted === null ? end + 1 : quoted.end;
      }
      tokens.push({ kind: "word", at, text: text.slice(at, end), isQuoted: false });
      at = end;
    }
  }
  return tokens;
}

export function isWord(token: FilterToken | undefined, text: string): boolean {
  return token?.kind === "word" && !token.isQuoted && token.text.toLowerCase() === text;
}

function expectsOperand(tokens: readonly FilterToken[]): boolean {
  const [field, last] = [tokens.at(-2), tokens.at(-1)];
  if (last?.kind === "operator") return true;
  return field?.kind === "word" && logicOf(field) === null && TEXT_OPERATORS.some((known) => isWord(last, known));
}

/** Reads up to the matching quotation mark. A backslash escapes the next character. */
function readQuoted(text: string, from: number): { readonly text: string; readonly end: number } | null {
  let read = "";
  for (let at = from + 1; at < text.length; at++) {
    const character = text[at]!;
    if (character === text[from]) return { text: read, end: at + 1 };
    if (character === "\\" && at + 1 < text.length) at++;
    read += text[at]!;
  }
  return null;
}
