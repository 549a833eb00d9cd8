/** Lists, removes and fails the items of any request, by the layout that is generated from its message table. */
import { objectOf, ownValue, type Uuid, ZERO_UUID } from "@vitrine/core";
import { ApiKey } from "./gen/api-map.ts";
import { layoutOf } from "./gen/layouts.ts";
import type { ErrorFields, ItemKeys, MessageLevel } from "./message-level.ts";

type Struct = Readonly<Record<string, unknown>>;
type Side = "request" | "response";

interface Item {
  readonly value: Struct;
  readonly keys: ItemKeys;
}

export interface ItemFailure {
  /** The level whose items fail; 0 is the whole request. */
  readonly depth: number;
  /** null: this item does not fail. */
  errorOf(keys: ItemKeys): ErrorFields | null;
}

export class RequestItems {
  readonly levels: readonly MessageLevel[];
  readonly #top: Item;
  readonly #isEmptyAll: boolean;
  readonly #topicNameOf: (id: Uuid) => string | null;

  constructor(apiKey: number, version: number, body: unknown, topicNameOf: (id: Uuid) => string | null = () => null) {
    this.levels = layoutOf(apiKey, version);
    this.#topicNameOf = topicNameOf;
    this.#isEmptyAll = apiKey === ApiKey.DescribeTopicPartitions || (apiKey === ApiKey.Metadata && version === 0);
    this.#top = this.#item("request", 0, body as Struct, {});
  }

  /** The keys of the request and of every item in it. `wantsAll`: it requests everything instead of listing items. */
  list(item = this.#top, depth = 0): (ItemKeys & { readonly depth: number; readonly wantsAll: boolean })[] {
    const inner = depth + 1 < this.levels.length ? this.#items("request", depth + 1, item) : [];
    const below = (inner ?? []).flatMap((one) => this.list(one, depth + 1));
    return [{ ...item.keys, depth, wantsAll: inner === null }, ...below];
  }

  /** The request without the items that fail; null if nothing is left. */
  without(failure: ItemFailure, item = this.#top, depth = 0): Struct | null {
    if (depth === failure.depth) return failure.errorOf(item.keys) === null ? item.value : null;
    const inner = this.#items("request", depth + 1, item);
    if (inner === null || inner.length === 0) return item.value;
    const kept = inner.flatMap((one) => this.without(failure, one, depth + 1) ?? []);
    return kept.length === 0 ? null : { ...item.value, [this.levels[depth + 1]!.request.lists[0]!]: kept };
  }

  /** The response with the errors. `served` is the response to the rest of the request, or to all of it. */
  respond(failure: ItemFailure, served: object | null = null): object {
    const value = (served ?? this.levels[0]!.make()) as Struct;
    return this.#merge(failure, 0, [this.#top], { value, keys: this.#top.keys })!;
  }

  /** The response that rejects the whole request, with the error at the outermost level that has a code. */
  reject(error: ErrorFields): object {
    return this.respond({ depth: this.levels.findIndex(({ fail }) => fail !== null), errorOf: () => error });
  }

  /** An item that is requested twice gets one entry, because clients index responses by their keys. */
  #merge(failure: ItemFailure, depth: number, requested: readonly Item[], served?: Item): object | undefined {
    const { response, make, fail } = this.levels[depth]!;
    const { keys } = requested[0] ?? served!;
    const known = Object.entries(response.keys).filter(([key]) => Object.hasOwn(keys, key));
    const repeated = objectOf(known.map(([key, field]) => [field, keys[key as keyof ItemKeys]] as const));
    if (depth === failure.depth) {
      const error = failure.errorOf(keys);
      return error === null ? served?.value : { ...fail?.(error), ...repeated };
    }
    const byId = (side: Side, parents: readonly Item[]) =>
      Map.groupBy(
        parents.flatMap((parent) => this.#items(side, depth + 1, parent) ?? []),
        (item, position) => this.#idOf(item, depth + 1) || position,
      );
    const [wanted, got] = [byId("request", requested), byId("response", served ? [served] : [])];
    const merged = [...new Set([...wanted.keys(), ...got.keys()])].flatMap(
      (id) => this.#merge(failure, depth + 1, wanted.get(id) ?? [], got.get(id)?.[0]) ?? [],
    );
    if (served === undefined && merged.length === 0) return undefined;
    return { ...(served?.value ?? { ...make(), ...repeated }), [this.levels[depth + 1]!.response.lists[0]!]: merged };
  }

  /** Empty for items that are identified by their position, such as ACLs. */
  #idOf({ keys }: Item, depth: number): string {
    return Object.keys(this.levels[depth]!.response.keys)
      .map((key) => JSON.stringify(key === "topicId" ? (keys.topic ?? keys.topicId) : keys[key as keyof ItemKeys]))
      .join();
  }

  /** null: all that exist. */
  #items(side: Side, depth: number, parent: Item): Item[] | null {
    const lists = this.levels[depth]![side].lists.map(
      (name) => ownValue(parent.value, name) as readonly Struct[] | null,
    );
    if (!lists[0] || (this.#isEmptyAll && lists[0].length === 0)) return null;
    return lists.flatMap((list) => list!.map((value) => this.#item(side, depth, value, parent.keys)));
  }

  #item(side: Side, depth: number, value: Struct, outer: ItemKeys): Item {
    const fields = Object.entries(this.levels[depth]![side].keys);
    const own = objectOf(fields.map(([key, field]) => [key, field === "" ? value : ownValue(value, field)] as const));
    const keys: ItemKeys = { ...outer, ...own };
    const { topic, topicId } = keys;
    const isById = topicId !== undefined && (topicId === ZERO_UUID ? typeof topic !== "string" : !topic);
    return { value, keys: isById ? { ...keys, topic: this.#topicNameOf(topicId) } : keys };
  }
}
