/**
 * Matches topics against subscription regular expressions. They use RE2 syntax and run in linear time. The regex
 * compiler is injected, because its library takes longer to load than a broker takes to start.
 */
import { LruMap } from "@vitrine/core";

/** Whether the expression matches the entire topic name. */
export type TopicRegex = (topicName: string) => boolean;

export type CompileTopicRegex = (
  regex: string,
) => { readonly ok: true; readonly matches: TopicRegex } | { readonly ok: false; readonly reason: string };

/** Longer expressions could block the broker for more than 100 ms while they are compiled. */
const LENGTH_MAX = 10_000;
/** Maximum number of cached expressions. The oldest is evicted. */
const CACHE_SIZE_MAX = 100;

interface CachedRegex {
  readonly matches: TopicRegex;
  /** The result for each topic of the last `match` call. */
  results: ReadonlyMap<string, boolean>;
}

export class TopicRegexes {
  readonly #compile: CompileTopicRegex;
  readonly #cache = new LruMap<string, CachedRegex>(CACHE_SIZE_MAX);

  constructor(compile: CompileTopicRegex) {
    this.#compile = compile;
  }

  /** Returns an error message if the expression is invalid, otherwise null. */
  check(regex: string): string | null {
    const read = this.#getOrCompile(regex);
    return typeof read === "string" ? read : null;
  }

  /** Returns the matching topics. Only names that are new since the last call are tested. */
  match(regex: string, topicNames: Iterable<string>): ReadonlySet<string> {
    const cached = this.#getOrCompile(regex);
    const matched = new Set<string>();
    if (typeof cached === "string") return matched;
    const results = new Map<string, boolean>();
    for (const name of topicNames) {
      const matches = cached.results.get(name) ?? cached.matches(name);
      results.set(name, matches);
      if (matches) matched.add(name);
    }
    cached.results = results;
    return matched;
  }

  #getOrCompile(regex: string): CachedRegex | string {
    const known = this.#cache.get(regex);
    if (known) return known;
    if (regex.length > LENGTH_MAX) return `it has more than ${LENGTH_MAX} characters`;
    const compiled = this.#compile(regex);
    if (!compiled.ok) return compiled.reason;
    return this.#cache.put(regex, { matches: compiled.matches, results: new Map() });
  }
}
