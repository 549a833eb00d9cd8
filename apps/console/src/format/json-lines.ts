/** One displayed line of indented JSON. */
export interface JsonLine {
  readonly text: string;
  /** The index of the line with the matching closing bracket; null if this line cannot be folded. */
  readonly closedBy: number | null;
}

/** Finds the foldable ranges in the output of `prettyJson`, without parsing its values. */
export function jsonLines(text: string): readonly JsonLine[] {
  const lines = text.split("\n");
  const closedBy: (number | null)[] = lines.map(() => null);
  const open: number[] = [];
  for (const [at, line] of lines.entries()) {
    if (/^\s*[\]}]/.test(line)) {
      const opener = open.pop();
      // Empty ranges are not foldable.
      if (opener !== undefined && at > opener + 1) closedBy[opener] = at;
    }
    if (/[[{]$/.test(line)) open.push(at);
  }
  return lines.map((line, at) => ({ text: line, closedBy: closedBy[at]! }));
}

export type JsonPartKind = "name" | "text" | "number" | "word" | "other";

const PART = /("(?:\\.|[^"\\])*")(\s*:)?|-?\d[\d.eE+-]*|\b(?:true|false|null)\b/g;

/** Tokenizes a line for syntax highlighting. */
export function jsonParts(line: string): readonly (readonly [kind: JsonPartKind, text: string])[] {
  const parts: [JsonPartKind, string][] = [];
  let done = 0;
  for (const match of line.matchAll(PART)) {
    const [found, quoted, colon] = match;
    if (match.index > done) parts.push(["other", line.slice(done, match.index)]);
    done = match.index + found.length;
    if (quoted === undefined) parts.push([/^[tfn]/.test(found) ? "word" : "number", found]);
    else {
      parts.push([colon === undefined ? "text" : "name", quoted]);
      if (colon !== undefined) parts.push(["other", colon]);
    }
  }
  if (done < line.length) parts.push(["other", line.slice(done)]);
  return parts;
}
