import { EditorView } from "@codemirror/view";

const popup = {
  backgroundColor: "var(--surface)",
  color: "var(--ink)",
  border: "1px solid var(--line-strong)",
  borderRadius: "6px",
  boxShadow: "var(--shadow-lg)",
};

/** It uses only the console's design tokens, so it serves both themes. */
export const editorTheme = EditorView.theme({
  "&": { maxHeight: "45dvh", color: "var(--ink)", fontSize: "0.8125rem" },
  "&.cm-focused": { outline: "2px solid var(--accent)", outlineOffset: "-2px", borderRadius: "7px 7px 0 0" },
  ".cm-scroller": { fontFamily: "var(--font-mono)", lineHeight: "1.25rem" },
  ".cm-content": { minHeight: "7.5rem", padding: "10px 0", caretColor: "var(--ink)" },
  ".cm-gutters": { backgroundColor: "transparent", color: "var(--ink-3)", border: "none" },
  ".cm-lineNumbers .cm-gutterElement": { minWidth: "36px", padding: "0 8px" },
  ".cm-placeholder": { color: "var(--ink-3)" },
  ".sql-keyword": { color: "var(--accent)", fontWeight: "600" },
  ".sql-type": { color: "var(--accent)" },
  ".sql-function": { color: "var(--note)" },
  ".sql-string": { color: "var(--good)" },
  ".sql-number": { color: "var(--warn)" },
  ".sql-comment": { color: "var(--ink-3)", fontStyle: "italic" },
  ".cm-lintRange-error": { backgroundImage: "none", textDecoration: "underline wavy var(--bad)" },
  ".cm-lintPoint-error:after": { borderBottomColor: "var(--bad)" },
  ".cm-tooltip": popup,
  ".cm-tooltip-lint": { maxWidth: "min(32rem, 90vw)" },
  ".cm-diagnostic-error": { borderLeft: "none", padding: "6px 10px" },
  ".cm-tooltip.cm-tooltip-autocomplete > ul": {
    fontFamily: "var(--font-mono)",
    maxHeight: "15rem",
    maxWidth: "min(26rem, 90vw)",
    padding: "4px",
  },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li": { padding: "2px 8px", lineHeight: "1.25rem", borderRadius: "4px" },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]": {
    background: "var(--selected)",
    color: "var(--ink)",
  },
  ".cm-completionMatchedText": { textDecoration: "none", fontWeight: "700", color: "var(--accent)" },
  ".cm-completionDetail": { marginLeft: "0.75rem", fontStyle: "normal", fontSize: "0.75rem", color: "var(--ink-3)" },
  ".cm-tooltip.cm-completionInfo": { padding: "6px 10px", fontSize: "0.75rem" },
});
