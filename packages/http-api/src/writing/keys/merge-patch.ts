/**
 * JSON merge patch (RFC 7396) on the text itself. Parsing would round large numbers, and move members such as "1" to
 * the front, also in the parts of the value that the patch does not name.
 */
import { scanString, scanText, type Span, walkObject } from "../../body/json-scanner.ts";

const OPEN_BRACE = 0x7b;

/** The text of one JSON value. */
interface Json extends Span {
  readonly bytes: Buffer;
}

/** Both must be valid JSON. `target` is null if there is no value yet. */
export function mergePatch(target: Uint8Array | null, patch: Uint8Array): Buffer {
  return Buffer.from(merged(target && jsonOf(target), jsonOf(patch)));
}

function merged(target: Json | null, patch: Json): string {
  if (!isObject(patch)) return textOf(patch);
  const members = membersOf(target);
  const results = new Map(Array.from(members, ([name, { label, value }]) => [name, `${label}:${textOf(value)}`]));
  for (const [name, { label, value }] of membersOf(patch)) {
    if (textOf(value) === "null") results.delete(name);
    else results.set(name, `${label}:${merged(members.get(name)?.value ?? null, value)}`);
  }
  return `{${[...results.values()].join()}}`;
}

/** By decoded name, each with its name as it was written. Anything but an object has none. */
function membersOf(json: Json | null): Map<string, { readonly label: string; readonly value: Json }> {
  const members = new Map<string, { readonly label: string; readonly value: Json }>();
  if (json === null || !isObject(json)) return members;
  const { bytes, start, end } = json;
  walkObject(bytes, start, end, (name, span, nameAt) => {
    const label = bytes.toString("utf8", nameAt, scanString(bytes, nameAt, end));
    members.set(name, { label, value: { bytes, ...span } });
  });
  return members;
}

function jsonOf(given: Uint8Array): Json {
  const bytes = Buffer.from(given.buffer, given.byteOffset, given.length);
  return { bytes, ...scanText(bytes) };
}

const isObject = ({ bytes, start }: Json) => bytes[start] === OPEN_BRACE;
const textOf = ({ bytes, start, end }: Json) => bytes.toString("utf8", start, end);
