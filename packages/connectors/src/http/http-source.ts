/** Polls a list over HTTP, page by page, and writes its new items. */
import type { ConnectValue, Position, SourceContext, SourceRecord, SourceTask } from "@vitrine/connect/plugin";
import { defineSource, jsonOf } from "@vitrine/connect/plugin";
import { objectOf, ownValue } from "@vitrine/core";
import { crc32 } from "node:zlib";
import { pause } from "../pause.ts";
import { epochNanosOf } from "../time-text.ts";
import {
  HTTP_SOURCE_SETTINGS,
  type HttpSourceConfig,
  type OffsetFields,
  offsetFieldsOf,
  validateHttpSource,
} from "./http-source-settings.ts";
import { valueAt } from "./json-pointer.ts";
import { fetchPage, firstRequest, type ListPage, type ListRequest } from "./list-request.ts";
import { ListTraversal, PageTrail } from "./list-traversal.ts";
import { compareKeys, isTime, sortKeyOf } from "./marks.ts";
import { BEGINNING, type ListPosition, type MarkedItem } from "./new-items.ts";
import { type Bookmark, overlapStart, withoutStepsBefore } from "./overlap.ts";

/** Items of this many full-size responses are held in memory. */
const HELD_RESPONSES = 4;

/** The source offset. */
interface Progress extends ListPosition {
  /** Without an offset field: the checksum of the list that was last written completely. */
  readonly sum?: number | null;
}

/** A list without an offset field, which is written completely whenever it changes. */
interface Snapshot {
  url: string | null;
  readonly trail: PageTrail;
  items: ConnectValue[];
  heldBytes: number;
  sum: number;
}

class HttpSourceTask implements SourceTask {
  readonly #config: HttpSourceConfig;
  readonly #fields: OffsetFields;
  readonly #partition: Position;
  /** Stored with the position: a checksum of the settings other than the URL that select the list, and its order. */
  readonly #identity: { readonly list: number; readonly markPointer: string | null };
  #progress: Progress = BEGINNING;
  /** Used only for single-page lists, and sent only with the request that returned it. */
  #etag: (ListRequest & { readonly value: string }) | null = null;
  /** The poll in progress. After a transient error it continues with the page that failed. */
  #current: { readonly first: ListRequest; readonly pages: ListTraversal | Snapshot; count: number } | null = null;
  #ready: SourceRecord[][] = [];
  #nextMs = 0;
  /** Why the next request is made: the interval has passed, the last one had new items, or it only completes a poll. */
  #reason: "interval" | "catch-up" | "follow-up" = "interval";
  /** The reread of the overlap that is in progress: where its next request starts, and when it began (IO38). */
  #reread: { readonly from: Bookmark; readonly startedMs: number } | null = null;
  #rereadEndedMs = Number.NEGATIVE_INFINITY;

  constructor(config: HttpSourceConfig) {
    this.#config = config;
    this.#fields = offsetFieldsOf(config);
    this.#partition = { url: config["http.request.url"] };
    const { "http.request.params": params, "http.request.body": body, "http.response.list.pointer": list } = config;
    this.#identity = { list: crc32(JSON.stringify([params, body, list])), markPointer: this.#markPointer };
  }

  async start({ offsets, log }: SourceContext): Promise<void> {
    const [stored = null] = await offsets([this.#partition]);
    if (stored === null) return;
    const { list, markPointer } = this.#identity;
    // Stored offsets of earlier releases have neither field.
    const isSameField = markPointer === null || (stored["markPointer"] ?? markPointer) === markPointer;
    if ((stored["list"] ?? list) === list && isSameField) this.#progress = { ...BEGINNING, ...stored };
    else log("info", "the request or its pointers have changed, so the list is read from http.offset.initial");
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    const intervalMs = this.#config["http.timer.interval.millis"];
    if (this.#ready.length > 0) return this.#ready.shift()!;
    await pause(Math.max(0, this.#nextMs - performance.now()), signal);
    if (signal.aborted) return [];
    // A server that fails is not polled more often than one that works.
    this.#nextMs = performance.now() + intervalMs;
    if (this.#current === null && this.#reread === null) this.#startReread();
    const { mark } = this.#progress;
    const { first, pages } = (this.#current ??= this.#begin());
    try {
      do await this.#readPage(signal);
      while (this.#current !== null && this.#ready.length === 0);
    } catch (error) {
      if (signal.aborted) return [];
      throw error;
    }
    const catchUpMs = this.#config["http.timer.catchup.interval.millis"];
    const hasAdvanced = this.#progress.mark !== mark;
    const greatest = pages instanceof ListTraversal ? pages.greatest : [];
    if (this.#current !== null || this.#needsFollowUp(first, greatest, hasAdvanced))
      [this.#reason, this.#nextMs] = ["follow-up", 0];
    else if (this.#ready.length > 0 && catchUpMs !== null)
      [this.#reason, this.#nextMs] = ["catch-up", performance.now() + catchUpMs];
    else this.#reason = "interval";
    return this.#ready.shift() ?? [];
  }

  /** While the source catches up, it rereads the overlap only once per interval. */
  #startReread(): void {
    const from = overlapStart(this.#progress.steps ?? []);
    const isOverdue = performance.now() - this.#rereadEndedMs >= this.#config["http.timer.interval.millis"];
    const isDue = this.#reason === "interval" || (this.#reason === "catch-up" && isOverdue);
    if (from !== null && isDue && this.#config["http.offset.overlap.ms"] > 0)
      this.#reread = { from, startedMs: Date.now() };
  }

  /** A request that began below the position and did not get past it may have been cut off by the server's limit. */
  #needsFollowUp(made: ListRequest, greatest: readonly MarkedItem[], hasAdvanced: boolean): boolean {
    if (this.#reread !== null) {
      this.#continueReread(made, greatest);
      if (this.#reread !== null || (!hasAdvanced && !isSame(made, this.#firstRequest()))) return true;
    }
    if (this.#ready.length > 0) return false;
    this.#progress = { ...this.#progress, overlap: null };
    return !isSame(made, this.#firstRequest());
  }

  /** Continues after the last response, or as in IO35 before its last time, until a response reaches the position. */
  #continueReread(made: ListRequest, greatest: readonly MarkedItem[]): void {
    const { from, startedMs } = this.#reread!;
    const { mark, steps = [] } = this.#progress;
    const last = greatest.at(-1);
    const isCut = last !== undefined && compareKeys(last.key, sortKeyOf(mark!)) < 0;
    const next = (isCut ? greatest.slice(isTime(last.key) ? -2 : -1) : []).find(
      ({ key }) => from.mark === null || compareKeys(key, sortKeyOf(from.mark)) > 0,
    );
    this.#reread = next ? { from: { mark: next.mark, values: this.#valuesOf(next.item) }, startedMs } : null;
    if (this.#reread !== null && !isSame(made, this.#firstRequest())) return;
    this.#reread = null;
    this.#rereadEndedMs = performance.now();
    const keptFromMs = startedMs - this.#config["http.offset.overlap.ms"];
    this.#progress = { ...this.#progress, steps: withoutStepsBefore(steps, keptFromMs) };
  }

  get #markPointer(): string | null {
    const { markName, pointers } = this.#fields;
    return markName === null ? null : pointers.get(markName)!;
  }

  get #keyPointer(): string | null {
    return this.#config["http.response.record.key.pointer"] ?? this.#fields.pointers.get("key") ?? null;
  }

  #firstRequest(): ListRequest {
    const { initial } = this.#fields;
    const markName = this.#fields.markName ?? "";
    const { mark, overlap, values = {} }: Partial<Progress> = this.#reread?.from ?? this.#progress;
    return firstRequest(this.#config, (name = markName) => {
      const stored = name === markName ? (overlap ?? mark) : ownValue(values, name);
      return String(stored ?? initial.get(name) ?? "");
    });
  }

  async #readPage(signal: AbortSignal): Promise<void> {
    const current = this.#current!;
    const { first, pages } = current;
    const isFirst = current.count === 0;
    const etag = isFirst && this.#etag !== null && isSame(this.#etag, first) ? this.#etag.value : null;
    const page = await fetchPage(this.#config, { ...first, url: pages.url! }, etag, signal);
    current.count++;
    if (page === null && etag === null)
      throw new Error(`${new URL(first.url).origin} responded 304 to a request without an ETag`);
    if (page !== null) {
      this.#etag = isFirst && page.nextUrl === null && page.etag !== null ? { ...first, value: page.etag } : null;
      if (pages instanceof ListTraversal) this.#takeNew(pages, page);
      else this.#takeAll(pages, page);
    }
    if (page === null || pages.url === null) this.#current = null;
  }

  #begin() {
    const first = this.#firstRequest();
    const markPointer = this.#markPointer;
    const pages: ListTraversal | Snapshot =
      markPointer === null
        ? { url: first.url, trail: new PageTrail(), items: [], heldBytes: 0, sum: 0 }
        : new ListTraversal({
            firstUrl: first.url,
            from: this.#progress,
            markPointer,
            keyPointer: this.#keyPointer,
            valuesOf: (item) => this.#valuesOf(item),
            now: Date.now,
            isNewestFirst: this.#config["http.response.list.order.direction"] === "DESC",
            heldBytesMax: this.#config["http.response.max.bytes"] * HELD_RESPONSES,
          });
    return { first, pages, count: 0 };
  }

  #takeNew(traversal: ListTraversal, { items, nextUrl, unfollowed }: ListPage): void {
    if (unfollowed !== null && traversal.leavesGap(items)) throw unreadPages(unfollowed);
    for (const batch of traversal.take(items, nextUrl)) {
      const items = batch.items.map(({ item }) => item);
      const hasOverlap = this.#config["http.offset.overlap.ms"] > 0;
      this.#emit(items, hasOverlap ? batch.position : { ...batch.position, steps: [] });
    }
  }

  #valuesOf(item: ConnectValue): Readonly<Record<string, string>> {
    const { pointers, markName } = this.#fields;
    const others = [...pointers].filter(([name]) => name !== markName);
    return objectOf(
      others.map(([name, pointer]): [string, string] => {
        const value = valueAt(item, pointer) ?? "";
        return [name, typeof value === "string" ? value : jsonOf(value)];
      }),
    );
  }

  #takeAll(snapshot: Snapshot, { items, nextUrl, unfollowed, text }: ListPage): void {
    if (unfollowed !== null) throw unreadPages(unfollowed);
    snapshot.url = snapshot.trail.follow(snapshot.url!, nextUrl, items.length);
    // A page's cursor may differ each time, although its items are the same.
    snapshot.sum = crc32(nextUrl === null ? text : jsonOf(items), snapshot.sum);
    for (const item of items) snapshot.items.push(item);
    snapshot.heldBytes += text.length;
    if (snapshot.url === null) {
      if (snapshot.sum !== this.#progress.sum) this.#emit(snapshot.items, { ...this.#progress, sum: snapshot.sum });
    } else if (snapshot.heldBytes > this.#config["http.response.max.bytes"] * HELD_RESPONSES) {
      this.#emit(snapshot.items.splice(0), { ...this.#progress, sum: null });
      snapshot.heldBytes = 0;
    }
  }

  /** Only the last record moves the offset. */
  #emit(items: readonly ConnectValue[], progress: Progress): void {
    const before = { ...this.#progress, sum: null, ...this.#identity };
    const after = { ...progress, ...this.#identity };
    const records = items.map((item, i) => this.#record(item, i === items.length - 1 ? after : before));
    if (records.length > 0) this.#ready.push(records);
    this.#progress = progress;
  }

  #record(item: ConnectValue, sourceOffset: Position): SourceRecord {
    const { "http.response.record.pointer": valuePointer, "http.response.record.timestamp.pointer": timePointer } =
      this.#config;
    const keyPointer = this.#keyPointer;
    const value = valueAt(item, valuePointer);
    if (value === undefined)
      throw new Error(
        `an item has nothing at ${valuePointer} (http.response.record.pointer): ${jsonOf(item).slice(0, 200)}`,
      );
    return {
      topic: this.#config["kafka.topic"],
      key: { value: keyPointer === null ? null : (valueAt(item, keyPointer) ?? null) },
      value: { value },
      timestampMs: timePointer === null ? null : timestampOf(valueAt(item, timePointer) ?? null),
      sourcePartition: this.#partition,
      sourceOffset,
    };
  }
}

const isSame = (a: ListRequest, b: ListRequest) => a.url === b.url && a.body === b.body;

function unreadPages(pointer: string): Error {
  return new Error(
    `the response announces more pages at ${pointer}, whose items would be skipped; set http.response.next.page.pointer and http.request.cursor.parameter, or http.response.next.page.pointer=none to read only the first page`,
  );
}

function timestampOf(value: ConnectValue): number | null {
  if (value === null) return null;
  const text = typeof value === "string" ? value : jsonOf(value);
  const nanos = /^\d{1,15}$/.test(text) ? BigInt(text) * 1_000_000n : epochNanosOf(text);
  if (nanos !== null && nanos >= 0n) return Number(nanos / 1_000_000n);
  throw new Error(
    `${text.slice(0, 100)} (http.response.record.timestamp.pointer) is not a time since 1970 in ISO 8601, RFC 1123 or milliseconds`,
  );
}

export const httpSource = defineSource({
  name: "HttpSource",
  aliases: ["HttpSourceConnector", "com.github.castorm.kafka.connect.http.HttpSourceConnector"],
  version: "1.0",
  type: "source",
  doc: "Polls a list over HTTP and writes its new items.",
  config: HTTP_SOURCE_SETTINGS,
  validate: validateHttpSource,
  task: (config) => new HttpSourceTask(config),
});
