/**
 * Interns the lists of a partition (replicas, ISR, directories), which are equal across thousands of partitions.
 * Separate arrays would account for most of an idle partition's memory. The shared arrays must never be mutated.
 */
import { type NodeId, sameItems, type Uuid } from "@vitrine/core";

/** The table is cleared at this size, because a large cluster has too many distinct lists to retain. */
const LISTS_MAX = 10_000;

/** A topic usually has fewer distinct lists, so most lookups need no string key. */
const RECENT_MAX = 8;

class SharedLists<Item extends NodeId | Uuid> {
  readonly #lists = new Map<string, readonly Item[]>();
  readonly #recent: (readonly Item[])[] = [];
  #next = 0;

  of(list: readonly Item[]): readonly Item[] {
    for (const known of this.#recent) if (sameItems(known, list)) return known;
    const key = list.join();
    const known = this.#lists.get(key) ?? this.#add(key, list);
    this.#recent[this.#next] = known;
    this.#next = (this.#next + 1) % RECENT_MAX;
    return known;
  }

  #add(key: string, list: readonly Item[]): readonly Item[] {
    if (this.#lists.size >= LISTS_MAX) this.#lists.clear();
    // Copy to the exact size, because an array that was built by pushing has spare capacity.
    const own = [...list];
    this.#lists.set(key, own);
    return own;
  }
}

const NODES = new SharedLists<NodeId>();
const DIRECTORIES = new SharedLists<Uuid>();

export function sharedNodes(list: readonly NodeId[]): readonly NodeId[] {
  return NODES.of(list);
}

export function sharedDirectories(list: readonly Uuid[]): readonly Uuid[] {
  return DIRECTORIES.of(list);
}
