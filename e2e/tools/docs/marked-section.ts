/**
 * Generated sections of the manual are delimited by two markers. The markers are link reference definitions, which
 * Markdown renderers do not display.
 */
const mark = (edge: "begin" | "end", name: string) => `[${edge}-${name}]: # "generated"`;

export const hasSection = (page: string, name: string): boolean => page.includes(mark("begin", name));

/** Returns the page with the named section replaced. Throws if the page lacks the section's markers. */
export function replaceSection(page: string, name: string, content: string): string {
  const from = page.indexOf(mark("begin", name));
  const to = page.indexOf(mark("end", name));
  if (from === -1 || to < from)
    throw new Error(`the page has no markers ${mark("begin", name)} and ${mark("end", name)}`);
  return `${page.slice(0, from)}${mark("begin", name)}\n\n${content}\n\n${page.slice(to)}`;
}

export function markdownTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  rightFrom = head.length,
): string {
  const line = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  return [line(head), line(head.map((_, at) => (at < rightFrom ? "---" : "---:"))), ...rows.map(line)].join("\n");
}
