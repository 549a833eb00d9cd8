import { ChevronDown, ChevronRight } from "lucide-react";
import { useMemo, useState } from "react";
import { jsonLines, jsonParts, type JsonPartKind } from "../format/json-lines.ts";

/** Longer documents are shown as plain text, for speed. */
const linesMax = 2_000;

const colours: Record<JsonPartKind, string> = {
  name: "text-ink",
  text: "text-good",
  number: "text-accent",
  word: "text-note",
  other: "text-ink-3",
};

/** Highlighted JSON with foldable objects and arrays. The text is shown verbatim. */
export function JsonView({ text }: { text: string }) {
  const lines = useMemo(() => jsonLines(text), [text]);
  const [folded, setFolded] = useState<ReadonlySet<number>>(new Set());
  if (lines.length > linesMax) return text;
  const toggle = (at: number) => {
    const next = new Set(folded);
    if (!next.delete(at)) next.add(at);
    setFolded(next);
  };
  const shown: number[] = [];
  for (let at = 0; at < lines.length; at++) {
    shown.push(at);
    if (folded.has(at)) at = (lines[at]!.closedBy ?? at) - 1;
  }
  return shown.map((at) => {
    const { text: line, closedBy } = lines[at]!;
    const isFolded = folded.has(at);
    return (
      // A line with a button is 24 px high, so that the buttons of nested lines are far enough apart to tap.
      <div key={at} className={closedBy === null ? "pl-4" : "relative pl-4 leading-6"}>
        {closedBy !== null && (
          <button
            type="button"
            aria-expanded={!isFolded}
            aria-label={`Line ${at + 1}: ${isFolded ? "expand" : "collapse"}`}
            onClick={() => toggle(at)}
            className="absolute top-1 -left-1 size-4 rounded text-ink-3 hover:bg-hover hover:text-ink"
          >
            {isFolded ? <ChevronRight aria-hidden size={14} /> : <ChevronDown aria-hidden size={14} />}
          </button>
        )}
        {jsonParts(line).map(([kind, part], index) => (
          <span key={index} className={colours[kind]}>
            {part}
          </span>
        ))}
        {isFolded && <span className="text-ink-3"> … </span>}
      </div>
    );
  });
}
