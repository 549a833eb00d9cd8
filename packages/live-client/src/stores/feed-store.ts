import { formatCursor, parseCursor } from "@vitrine/api";
import type { ConsumerRecord, Gap, Problem, RecordsClient, Start } from "../browser-types.ts";
import { withMatchingInitial } from "../snapshot-scope.ts";
import { awaitLoad } from "./await-load.ts";
import { RecordList } from "./record-list.ts";
import { RecordStore } from "./record-store.ts";
import type { Feed, FeedStoreOptions, Loadable, Store, SubscriptionState } from "./store-types.ts";
import { checkOptions, STORE_OPTIONS } from "../known-options.ts";

const KEEP_DEFAULT = 100;
/** The default limit of `history()`. */
const PAGE_RECORDS = 50;

/** A store of the most recent records of the topics. Throws a TypeError if `initial` is invalid. */
export function feedStore<Value = unknown>(
  client: RecordsClient,
  topics: string | readonly string[],
  options: FeedStoreOptions<Value> = {},
): Store<Feed<Value>> & Loadable<Feed<Value>> {
  checkOptions("useFeed() or feedStore", options, { ...STORE_OPTIONS, keep: 1 });
  const matching = withMatchingInitial("history", topics, withFeedDefaults(options));
  const feed = new FeedStore(client, [topics].flat(), matching);
  return { ...feed.store, load: () => awaitLoad(feed.store, () => feed) };
}

/** A feed whose `initial` no longer applies, as after a change of user, starts with a page of its own. */
export function withFeedDefaults<Options extends FeedStoreOptions>(options: Options): Options {
  const count = options.initial?.records?.length ?? 0;
  const from = options.from ?? (options.initial ? -Math.max(count, PAGE_RECORDS) : "latest");
  return { ...options, from, keep: options.keep ?? Math.max(count, KEEP_DEFAULT) };
}

class FeedStore<Value> extends RecordStore<Value, Omit<Feed<Value>, keyof SubscriptionState>> {
  readonly #options: FeedStoreOptions<Value>;
  /** By name: the id of the last deleted topic whose records were discarded. */
  readonly #deletedIds = new Map<string, string>();
  #list: RecordList<Value>;

  constructor(client: RecordsClient, topics: readonly string[], options: FeedStoreOptions<Value>) {
    super(client, topics, options);
    this.#options = options;
    this.#list = new RecordList(options.keep!);
    if (options.initial) this.#list.seed(topics[0]!, options.initial);
  }

  view() {
    const { records, hasEarlier, isLoadingEarlier } = this.#list;
    return { records, hasEarlier, isLoadingEarlier, loadEarlier: this.#loadEarlier };
  }

  clear(): void {
    this.#list = new RecordList(this.#options.keep!);
  }

  open(): void {
    this.follow(this.#options.from);
  }

  override onStart(start: Start): void {
    this.#list.start(start);
  }

  override firstCursors() {
    return Array.from(this.cursors, ([name, text]) => {
      const cursor = new Map(parseCursor(text));
      for (const { topic, partition, offset } of this.#list.records.toReversed())
        if (topic === name) cursor.set(partition, { epoch: -1, ...cursor.get(partition), offset });
      return [name, formatCursor(cursor) || text] as const;
    });
  }

  onRecords(records: readonly ConsumerRecord<Value>[]): void {
    this.#list.add(records);
  }

  onGap(gap: Gap, isVoid: boolean): void {
    if (gap.reason === "topic_recreated") this.#forgetDeleted(gap);
    if (isVoid) this.#list.discard(gap);
  }

  /** Only the partitions that the new topic also has get a gap, so the first gap stands for all. */
  #forgetDeleted({ topic, partition }: Gap): void {
    const cursor = parseCursor(this.cursors.get(topic) ?? "");
    const id = cursor?.get(partition)?.topic;
    if (id === undefined || id === this.#deletedIds.get(topic)) return;
    this.#deletedIds.set(topic, id);
    this.#list.forget(topic, new Set([...cursor!.keys()].filter((one) => cursor!.get(one)!.topic === id)));
  }

  readonly #loadEarlier = async (count?: number): Promise<void> => {
    const list = this.#list;
    if (list.isLoadingEarlier || !list.hasEarlier) return;
    const { filter, partitions, valueFormat } = this.#options;
    // As a click handler, it gets an event.
    const limit = typeof count === "number" ? count : undefined;
    // The error that ended the subscription stays, because a 403 is retried after a reconnect.
    const report = (error: Problem | null) =>
      this.update(list === this.#list && this.store.getSnapshot().status !== "error" ? { error } : {});
    report(null);
    try {
      for (const [topic, before] of list.beginLoading())
        list.addEarlier(
          topic,
          await this.client.history<Value>(topic, { filter, partitions, valueFormat, before, limit }),
        );
    } catch (error) {
      report((error as { readonly problem: Problem }).problem);
    }
    list.endLoading();
    this.update();
  };
}
