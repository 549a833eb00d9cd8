import type { ReactNode } from "react";
import { highlights, type Style } from "./script-text.ts";

/** The same colours as in `editor-theme.ts`. */
const CLASSES: Record<Style, string> = {
  keyword: "font-semibold text-accent",
  type: "text-accent",
  function: "text-note",
  string: "text-good",
  number: "text-warn",
  comment: "text-ink-3 italic",
};

/** Highlighted SQL outside the editor. */
export function SqlText({ sql }: { sql: string }) {
  const parts: ReactNode[] = [];
  let end = 0;
  for (const { from, to, style } of highlights(sql)) {
    parts.push(
      sql.slice(end, from),
      <span key={from} className={CLASSES[style]}>
        {sql.slice(from, to)}
      </span>,
    );
    end = to;
  }
  return (
    <code className="block text-xs whitespace-pre-wrap wrap-anywhere text-ink">
      {parts}
      {sql.slice(end)}
    </code>
  );
}
