/** One displayed line of indented JSON. */
export interface JsonLine {
  readonly text: string;
  /** Line that closes what this one opens; null: it opens nothing. */
  readonly closedBy: number | null;
}

/** Finds what can be folded in JSON that `prettyJson` has indented: nothing is parsed, so every digit stays. */
export function jsonLines(text: string): readonly JsonLine[] {
  const lines = text.split("\n");
  const closedBy: (number | null)[] = lines.map(() => null);
  const open: number[] = [];
  for (const [at, line] of lines.entries()) {
    if (/^\s*[\]}]/.test(line)) {
      const opener = open.pop();
      // What stands between the brackets is worth folding.
      if (opener !== undefined && at > opener + 1) closedBy[opener] = at;
    }
    if (/[[{]$/.test(line)) open.push(at);
  }
  return lines.map((line, at) => ({ text: line, closedBy: closedBy[at]! }));
}

export type JsonPartKind = "name" | "text" | "number" | "word" | "other";

const PART = /("(?:\\.|[^"\\])*")(\s*:)?|-?\d[\d.eE+-]*|\b(?:true|false|null)\b/g;

/** Cuts a line into names, texts, numbers and words, for their colours. */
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
