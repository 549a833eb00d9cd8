/** Recognizes the earlier groups of an application that generates a new group id at each start (PB45). */
import type { GroupFacts } from "./group-facts.ts";
import type { GroupActivity } from "./group-activity.ts";

/** A UUID, a hexadecimal string, or a word of at least four characters with a digit, such as a time or a process id. */
const GENERATED = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\b[a-f]{6,}\b|(?=[a-z]{0,32}\d)[\da-z]{4,}/gi;
/** A killed consumer stays a member for its session timeout, while its successor already runs. */
const OVERLAP_MS = 60_000;
const APPLICATIONS_MAX = 10_000;

export class Successors {
  /** The latest start, by topic and the constant part of the group id. */
  readonly #startsMs = new Map<string, number>();

  /** Returns the topics in which a later group has replaced this one. */
  update({ id, members, membership, readers }: GroupFacts, active: GroupActivity["span"]): string[] {
    const pattern = active === null ? id : id.replaceAll(GENERATED, "*");
    if (active === null || pattern === id) return [];
    if (this.#startsMs.size >= APPLICATIONS_MAX) this.#startsMs.clear();
    return [...new Set([...membership.topics, ...readers.keys()])].filter((topic) => {
      const latestMs = Math.max(active.firstMs, this.#startsMs.get(`${topic}/${pattern}`) ?? 0);
      if (members > 0) this.#startsMs.set(`${topic}/${pattern}`, latestMs);
      return members === 0 && latestMs > Math.max(active.firstMs, active.lastMs - OVERLAP_MS);
    });
  }
}
