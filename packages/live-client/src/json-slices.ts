/**
 * Locates the fields of a JSON text without parsing their values, so that numbers in record values keep all their
 * digits. The input must be valid JSON, as the server sends it. For other input the result is undefined, but the scan
 * always terminates.
 */

/** Up to this length, with its quotes, JavaScript engines copy a slice instead of pointing into the text. */
const COPIED_CHARS_MAX = 14;

const QUOTE = 34;
const COMMA = 44;

/** Reads the value that begins at `at`, and returns the index after it. */
type ReadValue = (at: number) => number;

/** Maps each property name of the object at `at` to its raw JSON value. */
export function memberSlices(text: string, at: number): Map<string, string> {
  const members = new Map<string, string>();
  readMembers(text, at, (name, from) => {
    const to = skipValue(text, from);
    members.set(name, text.slice(from, to));
    return to;
  });
  return members;
}

/** `read` returns the index after a member's value, and this function the index after the object. */
export function readMembers(text: string, at: number, read: (name: string, at: number) => number): number {
  let i = skipSpace(text, skipSpace(text, at) + 1);
  while (text.charCodeAt(i) === QUOTE) {
    const nameEnd = skipString(text, i);
    const name = text.slice(i + 1, nameEnd - 1);
    const from = skipSpace(text, skipSpace(text, nameEnd) + 1);
    i = skipSpace(text, read(name.includes("\\") ? (JSON.parse(`"${name}"`) as string) : name, from));
    if (text.charCodeAt(i) !== COMMA) break;
    i = skipSpace(text, i + 1);
  }
  return i + 1;
}

/** As `JSON.parse`, whose call costs more than a short string or a number does to convert. An absent member is null. */
export function parseSlice(json: string | undefined): unknown {
  if (json === undefined) return null;
  const first = json.charCodeAt(0);
  if (first >= 48 && first <= 57) return Number(json);
  // A longer slice would keep its whole frame in memory.
  return first === QUOTE && json.length <= COPIED_CHARS_MAX && !json.includes("\\")
    ? json.slice(1, -1)
    : JSON.parse(json);
}

/** Raw texts of the items of the array that begins at `at`. */
export function itemSlices(text: string, at: number): string[] {
  const items: string[] = [];
  readItems(text, at, (from) => {
    const to = skipValue(text, from);
    items.push(text.slice(from, to));
    return to;
  });
  return items;
}

/** Returns the index after the array. */
export function readItems(text: string, at: number, read: ReadValue): number {
  let i = skipSpace(text, skipSpace(text, at) + 1);
  while (i < text.length && text[i] !== "]") {
    i = skipSpace(text, read(i));
    if (text[i] !== ",") break;
    i = skipSpace(text, i + 1);
  }
  return i + 1;
}

/** Index after the value that begins at `at`; always beyond `at`. */
export function skipValue(text: string, at: number): number {
  const first = text.charCodeAt(at);
  if (first === QUOTE) return skipString(text, at);
  if (first === 123 || first === 91) return skipNested(text, at);
  let i = at + 1;
  for (; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === COMMA || code === 93 || code === 125 || code <= 32) break;
  }
  return i;
}

function skipString(text: string, at: number): number {
  let i = at + 1;
  for (;;) {
    const quote = text.indexOf('"', i);
    if (quote < 0) return text.length;
    let slashes = 0;
    while (text.charCodeAt(quote - 1 - slashes) === 92) slashes++;
    if (slashes % 2 === 0) return quote + 1;
    i = quote + 1;
  }
}

function skipNested(text: string, at: number): number {
  let depth = 0;
  let i = at;
  while (i < text.length) {
    const code = text.charCodeAt(i);
    if (code === QUOTE) {
      i = skipString(text, i);
      continue;
    }
    if (code === 123 || code === 91) depth++;
    else if ((code === 125 || code === 93) && --depth === 0) return i + 1;
    i++;
  }
  return i;
}

function skipSpace(text: string, at: number): number {
  let i = at;
  while (i < text.length && text.charCodeAt(i) <= 32) i++;
  return i;
}
