/**
 * Matches topics against subscription regular expressions. They use RE2 syntax and run in linear time. The regex
 * compiler is injected, because its library takes longer to load than a broker takes to start.
 */

/** Says of a topic's whole name whether it matches. */
export type TopicRegex = (topicName: string) => boolean;

export type CompileTopicRegex = (
  regex: string,
) => { readonly ok: true; readonly matches: TopicRegex } | { readonly ok: false; readonly reason: string };

/** Longer ones take longer to read than a heartbeat may (a tenth of a second). */
const LENGTH_MAX = 10_000;
/** Expressions that are kept with what they matched; others are read again. */
const KEPT_MAX = 100;

interface Kept {
  readonly matches: TopicRegex;
  /** What it said of the topics that were there the last time. */
  told: ReadonlyMap<string, boolean>;
}

export class TopicRegexes {
  readonly #compile: CompileTopicRegex;
  readonly #kept = new Map<string, Kept>();

  constructor(compile: CompileTopicRegex) {
    this.#compile = compile;
  }

  /** Why the expression cannot be used; null: it can. */
  check(regex: string): string | null {
    const read = this.#read(regex);
    return typeof read === "string" ? read : null;
  }

  /** Those of the topics that match. A topic that was there the last time is not tried again. */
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
