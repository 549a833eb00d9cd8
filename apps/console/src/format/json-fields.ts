/**
 * Fields of JSON documents, addressed by the record filter's path syntax: `.customer.id`, `.items[0]`, `["a b"]`.
 * Values are sliced out of the text and never parsed, so numbers keep every digit.
 */
import { itemSlices, memberSlices } from "@vitrine/live-client";

const DEPTH_MAX = 8;
const FIELDS_MAX = 500;
const STEP = /\.([\p{L}\p{N}_$@-]+)|\[(\d{1,9})\]|\["((?:[^"\\]|\\.)*)"\]/gu;

/** Matches a non-empty path. */
export const PATH_PATTERN = `(?:${STEP.source})+`;

/** The paths of the scalars and arrays in these valid JSON texts, sorted. Arrays contribute their first item. */
export function listFields(documents: Iterable<string>): string[] {
  const paths = new Set<string>();
  const visit = (json: string, path: string, depth: number): void => {
    if (paths.size >= FIELDS_MAX) return;
    const isLeaf = !json.startsWith("{") || depth === DEPTH_MAX;
    if (isLeaf && path !== "") paths.add(path);
    if (depth === DEPTH_MAX) return;
    if (!isLeaf) for (const [name, member] of memberSlices(json, 0)) visit(member, path + stepOf(name), depth + 1);
    const [first] = json.startsWith("[") ? itemSlices(json, 0) : [];
    if (first !== undefined) visit(first, `${path}[0]`, depth + 1);
  };
  for (const json of documents) visit(json.trim(), "", 0);
  return [...paths].toSorted();
}

function stepOf(name: string): string {
  return /^[\p{L}\p{N}_$@-]+$/u.test(name) ? `.${name}` : `["${name.replaceAll(/["\\]/g, "\\$&")}"]`;
}

/** The JSON text at `path` in a valid JSON text; undefined if there is no such field. */
export function fieldAt(document: string, path: string): string | undefined {
  let json: string | undefined = document.trim();
  for (const [, name, index, quoted] of path.matchAll(STEP)) {
    if (index !== undefined) json = json.startsWith("[") ? itemSlices(json, 0)[Number(index)] : undefined;
    else if (json.startsWith("{")) json = memberSlices(json, 0).get(name ?? quoted!.replaceAll(/\\(.)/g, "$1"));
    else json = undefined;
    if (json === undefined) return undefined;
  }
  return json;
}

/** A string without its quotes; any other JSON value as written. */
export function unquoted(json: string): string {
  return json.startsWith('"') ? (JSON.parse(json) as string) : json;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Makes the start of a truncated document valid by dropping the incomplete member and closing the open brackets.
 * Each added bracket follows `TRUNCATION_MARK`, so a slice that contains the mark is incomplete.
 */
export function closeTruncated(start: string): string {
  const open: string[] = [];
  let complete = { end: 0, open: "" };
  for (const { 0: token, index } of start.matchAll(/"(?:[^"\\]|\\.?)*"?|[{}[\],]/g)) {
    if (token === "{" || token === "[") open.push(token === "{" ? "}" : "]");
    else if (token === "}" || token === "]") open.pop();
    else if (token === "," && open.length <= DEPTH_MAX * 2) complete = { end: index, open: open.toReversed().join("") };
  }
  return start.slice(0, complete.end) + complete.open.replaceAll(/./g, `${TRUNCATION_MARK}$&`);
}

/** Whitespace to a JSON parser, in an order that no formatter writes. */
export const TRUNCATION_MARK = "\t\r\t\r";
