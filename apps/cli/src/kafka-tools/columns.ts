/** A column has a fixed width, or at least `min` and more for longer cells. */
export type Column = readonly [title: string, width: number | { readonly min: number }];

/** The width of most name columns. */
export const NAME_WIDTH = { min: 15 };

/** A table as Kafka's tools print it, including the trailing spaces. A missing value is a dash. */
export function tableLines(
  columns: readonly Column[],
  rows: readonly (readonly (string | number | null | undefined)[])[],
): string[] {
  const cells = rows.map((row) => row.map((cell) => String(cell ?? "-")));
  const widths = columns.map(([, width], at) =>
    typeof width === "number" ? width : cells.reduce((max, row) => Math.max(max, row[at]!.length), width.min),
  );
  return [columns.map(([title]) => title), ...cells].map((row) =>
    row.map((cell, at) => cell.padEnd(widths[at]!)).join(" "),
  );
}
