/**
 * Interns the lists of a partition (replicas, ISR, directories), which are equal across thousands of partitions.
 * Separate arrays would account for most of an idle partition's memory. The shared arrays must never be mutated.
 */
import type { NodeId, Uuid } from "@vitrine/core";

/** Beyond it they are gathered anew: a large cluster has more different lists than are worth keeping. */
const LISTS_MAX = 10_000;

/** Of one topic there are mostly fewer different ones: they are found without a key. */
const RECENT_MAX = 8;

class SharedLists<Item extends NodeId | Uuid> {
  readonly #lists = new Map<string, readonly Item[]>();
  readonly #recent: (readonly Item[])[] = [];
  #next = 0;

  of(list: readonly Item[]): readonly Item[] {
    for (const known of this.#recent) if (isSame(known, list)) return known;
    const words = list.join();
    const known = this.#lists.get(words) ?? this.#add(words, list);
    this.#recent[this.#next] = known;
    this.#next = (this.#next + 1) % RECENT_MAX;
    return known;
  }

  #add(words: string, list: readonly Item[]): readonly Item[] {
    if (this.#lists.size >= LISTS_MAX) this.#lists.clear();
    // A copy of the right size: one that was read item by item has room for sixteen.
    const own = [...list];
    this.#lists.set(words, own);
    return own;
  }
}

function isSame<Item>(a: readonly Item[], b: readonly Item[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

const NODES = new SharedLists<NodeId>();
const DIRECTORIES = new SharedLists<Uuid>();

export function sharedNodes(list: readonly NodeId[]): readonly NodeId[] {
  return NODES.of(list);
}

export function sharedDirectories(list: readonly Uuid[]): readonly Uuid[] {
  return DIRECTORIES.of(list);
}
