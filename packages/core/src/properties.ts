/**
 * Java's `.properties` format: `key=value`, `key: value` or `key value`. # and ! start comments, and a trailing
 * backslash continues the line.
 */
export function parseProperties(text: string): Map<string, string> {
  const found = new Map<string, string>();
  for (const line of logicalLines(text.replace(/^\uFEFF/, ""))) {
    const parts = /^((?:\\.|[^\\=:\s])+)\s*[=:]?\s*(.*)$/.exec(line);
    if (parts === null) continue;
    found.set(unescaped(parts[1]!), unescaped(parts[2]!));
  }
  return found;
}

/** A comment always ends with its line. Two trailing backslashes are an escaped backslash, not a continuation. */
function* logicalLines(text: string): Iterable<string> {
  let pending = "";
  for (const line of text.split(/\r\n|\r|\n/)) {
    const trimmed = line.trimStart();
    if (pending === "" && /^[#!]/.test(trimmed)) continue;
    const isContinued = /\\*$/.exec(trimmed)![0].length % 2 === 1;
    pending += isContinued ? trimmed.slice(0, -1) : trimmed;
    if (isContinued) continue;
    if (pending !== "") yield pending;
    pending = "";
  }
  if (pending !== "") yield pending;
}

function unescaped(text: string): string {
  return text.replaceAll(/\\(?:u([0-9a-fA-F]{4})|(.))/g, (_all, code: string | undefined, character: string) => {
    if (code !== undefined) return String.fromCharCode(Number.parseInt(code, 16));
    return (
      new Map([
        ["n", "\n"],
        ["t", "\t"],
        ["r", "\r"],
      ]).get(character) ?? character
    );
  });
}
