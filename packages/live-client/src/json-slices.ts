/**
 * Locates the fields of a JSON text without parsing their values, so that numbers in record values keep all their
 * digits. The input must be valid JSON, as the server sends it. For other input the result is undefined, but the scan
 * always terminates.
 */

/** Up to this length, with its quotes, JavaScript engines copy a slice instead of pointing into the text. */
const COPIED_CHARS_MAX = 14;

/** Reads the value that begins at `at`, and returns the index after it. */
type ReadValue = (at: number) => number;

/** Maps each property name of the object at `at` to its raw JSON value. */
export function memberSlices(text: string, at: number): Map<string, string> {
  const members = new Map<string, string>();
  readMembers(text, at, members);
  return members;
}

/**
 * The `memberSlices` of an object, and of each object in its array `listName`, such as a frame and its records. It
 * scans the text once, where slicing level by level would scan it three times.
 */
export function listSlices(text: string, listName: string) {
  const members = new Map<string, string>();
  const items: Map<string, string>[] = [];
  const readItem: ReadValue = (at) => readMembers(text, at, items[items.push(new Map()) - 1]!);
  readMembers(text, 0, members, (name, at) =>
    name === listName ? readItems(text, at, readItem) : skipValue(text, at),
  );
  return { members, items };
}

/** Returns the index after the object. */
function readMembers(
  text: string,
  at: number,
  members: Map<string, string>,
  read?: (name: string, at: number) => number,
): number {
  let i = skipSpace(text, skipSpace(text, at) + 1);
  while (text[i] === '"') {
    const nameEnd = skipString(text, i);
    const name = parseSlice(text.slice(i, nameEnd)) as string;
    const from = skipSpace(text, skipSpace(text, nameEnd) + 1);
    const to = read?.(name, from) ?? skipValue(text, from);
    members.set(name, text.slice(from, to));
    i = skipSpace(text, to);
    if (text[i] !== ",") break;
    i = skipSpace(text, i + 1);
  }
  return i + 1;
}

/** As `JSON.parse`, whose call costs more than a plain name or number does to convert. An absent member is null. */
export function parseSlice(json: string | undefined): unknown {
  if (json === undefined) return null;
  const first = json.charCodeAt(0);
  if (first >= 48 && first <= 57) return Number(json);
  // A longer slice would keep its whole frame in memory.
  return first === 34 && json.length <= COPIED_CHARS_MAX && !json.includes("\\") ? json.slice(1, -1) : JSON.parse(json);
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
function readItems(text: string, at: number, read: ReadValue): number {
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
  if (text[at] === '"') return skipString(text, at);
  if (text[at] === "{" || text[at] === "[") return skipNested(text, at);
  let i = at + 1;
  for (; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === 44 || code === 93 || code === 125 || code <= 32) break;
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
    if (code === 34) {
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
