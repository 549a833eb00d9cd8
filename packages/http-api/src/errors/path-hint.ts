/** Builds the hint for an unknown path: where it diverges from the registered paths, and the valid paths there. */
import { closest } from "@vitrine/core";

/** More than any registered path has. */
const SEGMENTS_MAX = 16;

type Pattern = readonly string[];

const isNamed = (segment: string) => !/^[:*]/.test(segment);

/**
 * `patterns` are the registered paths as segments, with `:name` for parameters. Returns null if even the first segment
 * is unknown.
 */
export function pathHint(path: string, patterns: readonly Pattern[]): string | null {
  const segments = path.split("/", SEGMENTS_MAX).slice(1);
  for (let known = segments.length; known > (segments[0] === "v1" ? 1 : 0); known--) {
    const below = patterns.filter((pattern) => pattern.length > known && begins(pattern, segments.slice(0, known)));
    const choices = [...new Set(below.map((pattern) => pattern[known]!).filter(isNamed))].sort();
    const prefix = `/${segments.slice(0, known).join("/")}`.slice(0, 200);
    const word = segments[known];
    if (word === undefined) {
      const longer = below.toSorted((a, b) => a.length - b.length)[0];
      if (longer !== undefined)
        return `the path is incomplete; try ${prefix}/${longer.slice(known).map(shown).join("/")}`;
    } else if (
      word === "" &&
      patterns.some((pattern) => pattern.length === known && begins(pattern, segments.slice(0, known)))
    )
      return `remove the trailing slash: ${prefix}`;
    else if (choices.length > 0) {
      const near = closest(word, choices);
      if (near === undefined) return `endpoints under ${prefix}: ${choices.join(", ")}`;
      return `did you mean ${[prefix, near, ...segments.slice(known + 1)].join("/").slice(0, 300)}?`;
    }
  }
  return null;
}

function begins(pattern: Pattern, segments: readonly string[]): boolean {
  return segments.every((segment, i) =>
    isNamed(pattern[i]!) ? pattern[i] === segment : pattern[i] !== "*" && segment !== "",
  );
}

function shown(segment: string): string {
  return segment.startsWith(":") ? segment.slice(1).toUpperCase() : segment;
}
