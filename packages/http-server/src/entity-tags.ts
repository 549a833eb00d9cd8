/** Parses and compares entity tags for all conditional requests (RFC 9110, 8.8.3 and 13). */

const TAGS = /(?:W\/)?"[^"]*"/g;

/**
 * Whether a tag list or `*` matches `current`, which is null if the resource does not exist. Weak comparison
 * (If-None-Match) ignores W/. In strong comparison (If-Match), a weak tag never matches.
 */
export function matchesTag(header: string, current: string | null, comparison: "weak" | "strong"): boolean {
  if (current === null) return false;
  if (header.trim() === "*") return true;
  const tags: readonly string[] = header.match(TAGS) ?? [];
  if (comparison === "strong") return !current.startsWith("W/") && tags.includes(current);
  const opaque = (tag: string) => tag.replace(/^W\//, "");
  return tags.some((tag) => opaque(tag) === opaque(current));
}
