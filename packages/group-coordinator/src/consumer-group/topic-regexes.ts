/**
 * Matches topics against subscription regular expressions. They use RE2 syntax and run in linear time. The regex
 * compiler is injected, because its library takes longer to load than a broker takes to start.
 */

/** Whether the expression matches the entire topic name. */
export type TopicRegex = (topicName: string) => boolean;

export type CompileTopicRegex = (
  regex: string,
) => { readonly ok: true; readonly matches: TopicRegex } | { readonly ok: false; readonly reason: string };

/** Longer expressions could block the broker for more than 100 ms while they are compiled. */
const LENGTH_MAX = 10_000;
/** Maximum number of cached expressions. The oldest is evicted. */
const KEPT_MAX = 100;

interface Kept {
  readonly matches: TopicRegex;
  /** The result for each topic of the last `match` call. */
  told: ReadonlyMap<string, boolean>;
}

export class TopicRegexes {
  readonly #compile: CompileTopicRegex;
  readonly #kept = new Map<string, Kept>();

  constructor(compile: CompileTopicRegex) {
    this.#compile = compile;
  }

  /** Returns an error message if the expression is invalid, otherwise null. */
  check(regex: string): string | null {
    const read = this.#read(regex);
    return typeof read === "string" ? read : null;
  }

  /** Returns the matching topics. Only names that are new since the last call are tested. */
  match(regex: string, topicNames: Iterable<string>): ReadonlySet<string> {
    const kept = this.#read(regex);
    const matched = new Set<string>();
    if (typeof kept === "string") return matched;
    const told = new Map<string, boolean>();
    for (const name of topicNames) {
      const matches = kept.told.get(name) ?? kept.matches(name);
      told.set(name, matches);
      if (matches) matched.add(name);
    }
    kept.told = told;
    return matched;
  }

  #read(regex: string): Kept | string {
    const known = this.#kept.get(regex);
    if (known) return known;
    if (regex.length > LENGTH_MAX) return `it has more than ${LENGTH_MAX} characters`;
    const compiled = this.#compile(regex);
    if (!compiled.ok) return compiled.reason;
    for (const oldest of this.#kept.keys()) {
      if (this.#kept.size < KEPT_MAX) break;
      this.#kept.delete(oldest);
    }
    const kept: Kept = { matches: compiled.matches, told: new Map() };
    this.#kept.set(regex, kept);
    return kept;
  }
}
