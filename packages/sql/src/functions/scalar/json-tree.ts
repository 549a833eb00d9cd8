/** JSON text as a tree that keeps the spelling of numbers and the order of names, both of which `JSON.parse` loses. */
import { ValueError } from "../../language/errors.ts";

/** A string, number, boolean or null is its JSON text. */
export type Json = string | Json[] | Map<string, Json>;

const DEPTH_MAX = 1_000;

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Undefined if the text is not JSON. */
export function readJson(text: string): Json | undefined {
  if (!isJson(text)) return undefined;
  // The text is valid, so commas and colons carry no information.
  const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,:[\]{}]+/gs;
  const next = () => tokens.exec(text)![0];
  const read = (first: string, depth: number): Json => {
    if (depth > DEPTH_MAX) throw new ValueError(`the JSON text is nested over ${DEPTH_MAX} levels deep`);
    if (first === "[") {
      const items = [];
      for (let token = next(); token !== "]"; token = next()) items.push(read(token, depth + 1));
      return items;
    }
    if (first !== "{") return first;
    const members = new Map<string, Json>();
    for (let name = next(); name !== "}"; name = next())
      members.set(JSON.parse(name) as string, read(next(), depth + 1));
    return members;
  };
  return read(next(), 0);
}

/** As `readJson`, but it ignores the text after the first value. */
export function readFirstJson(text: string): Json | undefined {
  return readJson(text) ?? readJson(text.slice(0, endOfFirstValue(text)));
}

function endOfFirstValue(text: string): number {
  let depth = 0;
  let isInString = false;
  for (let at = text.length - text.trimStart().length; at < text.length; at++) {
    const character = text.charAt(at);
    if (character === '"') isInString = !isInString;
    else if (isInString) at += Number(character === "\\");
    else if ("[{".includes(character)) depth++;
    else if ("]}".includes(character)) depth--;
    if (depth === 0 && !isInString && /["\]}\s]/.test(character)) return at + 1;
  }
  return 0;
}

export function writeJson(json: Json): string {
  if (typeof json === "string") return json;
  if (Array.isArray(json)) return `[${json.map(writeJson).join(",")}]`;
  return `{${Array.from(json, ([name, member]) => `${JSON.stringify(name)}:${writeJson(member)}`).join(",")}}`;
}
