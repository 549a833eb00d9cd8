import { useMemo } from "react";
import { classNames } from "../../ui/class-names.ts";
import { lineDiff } from "./line-diff.ts";

/** Two schema versions side by side, or stacked on narrow screens. */
export function SchemaDiff({ before, after }: { before: string; after: string }) {
  const rows = useMemo(() => lineDiff(before, after), [before, after]);
  return (
    <div
      role="group"
      aria-label="Line-by-line comparison"
      tabIndex={0}
      data-testid="schema-diff"
      className="max-h-[60vh] overflow-auto rounded-md border border-line bg-ground py-2 text-xs leading-5"
    >
      {rows.map(({ left, right }, at) => {
        const isSame = left === right;
        return (
          <div key={at} className="grid sm:grid-cols-2">
            <Line text={left} mark={isSame ? null : "removed"} className={isSame ? "hidden sm:block" : ""} />
            <Line text={right} mark={isSame ? null : "added"} className="" />
          </div>
        );
      })}
    </div>
  );
}

const marks = {
  removed: { sign: "-", word: "Removed: ", soft: "bg-bad-soft text-bad" },
  added: { sign: "+", word: "Added: ", soft: "bg-good-soft text-good" },
} as const;

function Line({ text, mark, className }: { text: string | null; mark: keyof typeof marks | null; className: string }) {
  if (text === null) return <div className="hidden sm:block" />;
  return (
    <pre
      className={classNames("min-w-0 px-3 break-words whitespace-pre-wrap", mark && marks[mark].soft, className)}
      data-testid={mark === null ? undefined : `schema-${mark}`}
    >
      <span aria-hidden>{mark === null ? "  " : `${marks[mark].sign} `}</span>
      {mark !== null && <span className="sr-only">{marks[mark].word}</span>}
      {text}
    </pre>
  );
}
