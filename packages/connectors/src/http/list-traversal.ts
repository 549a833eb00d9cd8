/** One pass through the pages of a list: decides what to request next and what to write. No I/O (IO34, IO36). */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { compareKeys, type SortKey } from "./marks.ts";
import {
  advanced,
  type ItemFields,
  type ListPosition,
  marked,
  type MarkedItem,
  type NewItem,
  NewItems,
} from "./new-items.ts";
import { isPositional } from "./next-page.ts";

const BATCH_ITEMS = 2000;
const PAGES_MAX = 1_000_000;
const EMPTY_PAGES_MAX = 1000;
const PASSES_MAX = 5;

export interface TraversalOptions extends ItemFields {
  readonly firstUrl: string;
  readonly from: ListPosition;
  /** Since 1970. */
  readonly now: () => number;
  /** The server is known to return the newest items first, so the first old item ends the list. */
  readonly isNewestFirst: boolean;
  /** New items are held for sorting until their JSON reaches this size. */
  readonly heldBytesMax: number;
}

export interface ItemBatch {
  readonly items: readonly NewItem[];
  /** Safe to store once all of these items are written. */
  readonly position: ListPosition;
}

/** Follows next links, and detects lists that never end. */
export class PageTrail {
  readonly #visited = new Set<string>();
  #emptyPages = 0;

  /** The URL to request after `url`, or null. */
  follow(url: string, next: string | null, itemCount: number): string | null {
    this.#visited.add(url);
    this.#emptyPages = itemCount === 0 ? this.#emptyPages + 1 : 0;
    // Feeds mark their end with a link to the same page.
    if (next === null || this.#visited.has(next)) return null;
    if (this.#visited.size < PAGES_MAX && this.#emptyPages < EMPTY_PAGES_MAX) return next;
    throw new Error(
      `the list at ${new URL(url).origin} has not ended after ${this.#visited.size} pages; to read only the first page, set http.response.next.page.pointer=none`,
    );
  }
}

export class ListTraversal {
  /** The page to request; null once the list has been read. */
  url: string | null;
  /** The items with the two greatest marks of the responses, new or not; the greatest comes last. */
  readonly greatest: MarkedItem[] = [];
  readonly #options: TraversalOptions;
  readonly #found: NewItems;
  #trail = new PageTrail();
  #heldBytes = 0;
  /** Set once items had to be written before the list ended: the position to store at its end. */
  #spilled: ListPosition | null = null;
  #passes = 1;
  #isPositional = false;
  /** The greatest mark of the first pass. Later passes only look for items that it missed. */
  #newest: SortKey | null = null;
  #hasFoundMore = false;

  constructor(options: TraversalOptions) {
    this.#options = options;
    this.#found = new NewItems(options.from, options.keyPointer);
    this.url = options.firstUrl;
  }

  /** Whether the page starts with its newest item and ends before it reaches the stored position. */
  leavesGap(items: readonly ConnectValue[]): boolean {
    if (items.length < 2) return false;
    const [first, last] = [items[0]!, items.at(-1)!].map((item) => marked(item, this.#options.markPointer));
    return compareKeys(first!.key, last!.key) > 0 && !this.#found.isBehind(last!);
  }

  /** Takes the page at `url`, and returns what can be written now. */
  take(items: readonly ConnectValue[], next: string | null): ItemBatch[] {
    const { markPointer, isNewestFirst, heldBytesMax, from } = this.#options;
    const page = items.map((item) => marked(item, markPointer));
    for (const item of page) this.#add(item);
    const isPastPosition = isNewestFirst && page.length > 0 && this.#found.isOld(page.at(-1)!);
    this.url = isPastPosition ? null : this.#trail.follow(this.url!, next, items.length);
    if (this.url !== null) this.#isPositional ||= isPositional(this.url);
    else if (this.#isPositional && this.#hasFoundMore && this.#spilled === null && this.#passes < PASSES_MAX)
      this.#startPass();
    if (this.url === null) return this.#finish();
    if (this.#heldBytes < heldBytesMax) return [];
    // Later pages may hold older items, so the position must not move yet.
    const held = this.#found.take();
    // One item stays, because the final position is stored with a record.
    this.#found.add(held.pop()!);
    this.#heldBytes = 0;
    this.#spilled = this.#advanced(this.#spilled ?? from, held);
    return batchesOf(held).map((batch) => ({ items: batch, position: from }));
  }

  #advanced(from: ListPosition, items: readonly NewItem[]): ListPosition {
    return advanced(from, items, this.#options.valuesOf, this.#options.now());
  }

  #add(item: MarkedItem): void {
    const { greatest } = this;
    const orders = greatest.map(({ key }) => compareKeys(key, item.key));
    if (!orders.includes(0)) greatest.splice(orders.filter((order) => order < 0).length, 0, item);
    if (greatest.length > 2) greatest.shift();
    const isNewest = this.#newest === null || compareKeys(item.key, this.#newest) > 0;
    if (isNewest && this.#passes > 1) return;
    if (isNewest) this.#newest = item.key;
    const bytes = this.#found.add(item);
    this.#heldBytes += bytes;
    this.#hasFoundMore ||= bytes > 0;
  }

  /** An item that moved to an earlier page between two requests was missed; the next pass finds it. */
  #startPass(): void {
    this.url = this.#options.firstUrl;
    this.#trail = new PageTrail();
    this.#passes++;
    this.#hasFoundMore = false;
  }

  #finish(): ItemBatch[] {
    let position = this.#options.from;
    const held = this.#found.take();
    const final = this.#spilled && this.#advanced(this.#spilled, held);
    return batchesOf(held).map((items, i, { length }) => {
      position = final !== null && i === length - 1 ? final : this.#advanced(position, items);
      return { items, position };
    });
  }
}

function batchesOf(items: readonly NewItem[]): NewItem[][] {
  return Array.from({ length: Math.ceil(items.length / BATCH_ITEMS) }, (_, i) =>
    items.slice(i * BATCH_ITEMS, (i + 1) * BATCH_ITEMS),
  );
}
