/** The `name="value"` options of a JAAS entry. Every option is matched, so that values are not searched. */
export function jaasOptions(entry: string): Map<string, string> {
  const word = String.raw`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s"'=;]+`;
  const unquoted = (text: string) => (/^["']/.test(text) ? text.slice(1, -1).replaceAll(/\\(.)/g, "$1") : text);
  const pairs = entry.matchAll(new RegExp(String.raw`(${word})\s*=\s*(${word})`, "g"));
  return new Map(pairs.map(([, key, value]) => [unquoted(key!), unquoted(value!)]));
}
