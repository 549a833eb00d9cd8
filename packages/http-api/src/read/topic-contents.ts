/** Collects a topic's committed records over several reads, for an assertion. */
import { FilteredRecord, formatCursor, type RecordFilter } from "@vitrine/api";
import { findTopic, type LogRecord } from "@vitrine/kafka-client";
import { expectedProblem, RecordTexts, rejectRequest } from "@vitrine/operations";
import type { RequestContext } from "../options.ts";
import { readOptions } from "./read-options.ts";
import { readForCaller } from "./read-records.ts";
import { readRecord } from "./record-json.ts";

const RECORDS_MAX = 100_000;
const SIZE_MIB_MAX = 32;
const SHOWN_RECORDS = 10;
const SHOWN_CHARS = 300;
const WHOLE_TOPIC = { partition: null, fallback: "earliest", prefer: undefined, resume: undefined } as const;

export class TopicContents {
  readonly #name: string;
  readonly #filter: RecordFilter | undefined;
  #rows: { readonly partition: number; readonly record: LogRecord; readonly isMatch: boolean }[] = [];
  #position: { readonly cursor?: string } = {};
  /** By partition, at the first read that reached the end. */
  #highWatermarks: readonly number[] | undefined;

  constructor(name: string, filter: RecordFilter | undefined) {
    this.#name = name;
    this.#filter = filter;
  }

  /** Ordered by partition and offset. */
  get matches() {
    return this.#rows.filter(({ isMatch }) => isMatch).toSorted((a, b) => a.partition - b.partition);
  }

  /** Reads on to the end. Returns null if there are `count` matches, and otherwise what the topic has. */
  async whyFewerThan(count: number, context: RequestContext, signal: AbortSignal): Promise<string | null> {
    const topic = await findTopic(context.engine, this.#name).catch((error: unknown) => {
      if (expectedProblem(error)?.status !== 404) throw error;
    });
    if (!topic) {
      [this.#rows, this.#position] = [[], {}];
      return count === 0 ? null : `topic ${this.#name} does not exist`;
    }
    for (;;) {
      const options = readOptions({ ...this.#position, limit: 10_000, clamp: true }, { ...WHOLE_TOPIC, topic });
      const { parts, gaps, upToDate, unavailable } = await readForCaller(context, topic, options, signal);
      const cursor = formatCursor(new Map(parts.map((part) => [part.partition, part.next])), topic.topicId);
      const hasAdvanced = cursor !== this.#position.cursor;
      this.#position = { cursor };
      // A clear or a reset during the wait deletes records that were already read.
      this.#rows = this.#rows.filter((row) => gaps.length === 0 && row.record.offset >= parts[row.partition]!.logStart);
      for (const { partition, records } of parts)
        for (const record of records) {
          const isMatch = this.#filter?.(new FilteredRecord(new RecordTexts(partition, record, null))) ?? true;
          this.#rows.push({ partition, record, isMatch });
        }
      this.#checkSize();
      if (upToDate) {
        const awaited = (this.#highWatermarks ??= parts.map(({ highWatermark }) => highWatermark));
        const blocked = parts.filter(({ end, highWatermark }) => end < highWatermark);
        // Without a count, the caller may assert that a record is absent, and an open transaction could be hiding it.
        const isPartial = count === 0 && blocked.some(({ partition, end }) => end < (awaited[partition] ?? 0));
        return this.matches.length >= count && !isPartial ? null : this.#describe(blocked.length > 0);
      }
      if (!hasAdvanced || signal.aborted)
        return unavailable[0]?.problem.detail ?? `${this.#name} was not read to its end`;
    }
  }

  #describe(isBlocked: boolean): string {
    const { length } = this.#rows;
    const lines = this.#rows.slice(-SHOWN_RECORDS).map(({ record, partition }) => {
      const text = readRecord(record, partition, "auto");
      return `\n  ${text.slice(0, SHOWN_CHARS)}${text.length > SHOWN_CHARS ? "…" : ""}`;
    });
    return [
      `${this.#name} has ${length} record${length === 1 ? "" : "s"}`,
      this.#filter ? ` (${this.matches.length} matching)` : "",
      isBlocked ? " before an open transaction, which GET /transactions lists" : "",
      this.#rows.some(({ record }) => record.value?.[0] === 0) ? " (values with a schema are not decoded)" : "",
      length > SHOWN_RECORDS ? `, including these ${SHOWN_RECORDS}` : "",
      ...lines,
    ].join("");
  }

  #checkSize(): void {
    let sizeBytes = 0;
    for (const { record } of this.#rows)
      for (const { key, value } of [record, ...record.headers]) sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
    if (this.#rows.length <= RECORDS_MAX && sizeBytes <= SIZE_MIB_MAX * 2 ** 20) return;
    const detail = `${this.#name} has more than ${RECORDS_MAX} records or ${SIZE_MIB_MAX} MiB`;
    const hint = `read it in pages with GET /topics/${this.#name}/records, or with vitrine consume`;
    rejectRequest({ status: 422, slug: "topic-too-large", title: "Topic too large", detail, hint });
  }
}
