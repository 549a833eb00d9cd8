/** Collects a topic's committed records over several reads, for an assertion. */
import { setTimeout as sleep } from "node:timers/promises";
import { DEFAULT_SERDES, expectedProblem, formatCursor, type RecordFilter, rejectRequest } from "@vitrine/api";
import { findTopic, type LogRecord } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { AcknowledgedEnds } from "@vitrine/operations";
import type { RequestContext } from "../../options.ts";
import { type DecodedRecord, decoderFor, jsonOf } from "../../schemas/decoded-records.ts";
import { applyFilter, type DecodedParts, type FilterResult } from "./assertion-filter.ts";
import type { ValueFormat } from "./format.ts";
import { readOptions } from "./read-options.ts";
import { readForCaller } from "./read-records.ts";
import { readRecord } from "./record-json.ts";

const RECORDS_MAX = 100_000;
const SIZE_MIB_MAX = 32;
const SHOWN_RECORDS = 10;
const SHOWN_CHARS = 300;
/** Healthy followers copy a record within milliseconds. A test that has stopped them expects not to see it. */
const REPLICATION_MS = 2_000;
const REPLICATION_POLL_MS = 10;
const WHOLE_TOPIC = { partition: null, fallback: "earliest", prefer: undefined, resume: undefined } as const;

export interface ContentsQuery {
  readonly topic: string;
  readonly filter: RecordFilter | undefined;
  /** The filter uses `exists`, so it expects that records lack a field. */
  readonly testsExistence: boolean;
  /** The least number of matches. */
  readonly count: number;
  readonly decoding: ValueFormat;
  /** A match that cannot be decoded is an error. */
  readonly requiresDecoding: boolean;
}

interface Row {
  readonly partition: number;
  readonly record: LogRecord;
  /** The same record with its decoded parts in place. */
  readonly readable: DecodedRecord;
  readonly decoded: DecodedParts;
  readonly result: FilterResult;
}

export class TopicContents {
  /** What the last check could not decide. */
  warnings: string[] = [];
  readonly #query: ContentsQuery;
  readonly #context: RequestContext;
  readonly #acknowledged = new AcknowledgedEnds();
  #rows: Row[] = [];
  #position: { readonly cursor?: string } = {};
  /** By partition, at the first read that reached the end. */
  #highWatermarks: readonly number[] | undefined;

  constructor(context: RequestContext, query: ContentsQuery) {
    this.#context = context;
    this.#query = query;
  }

  /** The matches as JSON, ordered by partition and offset. `withTexts` adds the decoded parts to the stored ones. */
  json(format: ValueFormat, withTexts: boolean): string[] {
    return this.#matches()
      .toSorted((a, b) => a.partition - b.partition)
      .map(({ partition, record, readable, decoded }) => {
        const json = readRecord(format === "schema" || format === "auto" ? readable : record, partition, format);
        const [key, value] = [jsonOf(decoded.key) ?? undefined, jsonOf(decoded.value) ?? undefined];
        if (!withTexts || (key ?? value) === undefined) return json;
        return `${json.slice(0, -1)},${JSON.stringify({ decoded_key: key, decoded_value: value }).slice(1)}`;
      });
  }

  /** Reads on to the end. Returns null if there are enough matches, and otherwise what the topic has. */
  async whyTooFew(signal: AbortSignal): Promise<string | null> {
    const { topic: name, count } = this.#query;
    this.warnings = [];
    const topic = await findTopic(this.#context.engine, name).catch((error: unknown) => {
      if (expectedProblem(error)?.status !== 404) throw error;
    });
    if (!topic) {
      [this.#rows, this.#position] = [[], {}];
      return count === 0 ? null : `topic ${name} does not exist`;
    }
    // Without a count, the caller may assert that a record is absent. Anything that could hide one matters then.
    const acknowledged = count === 0 ? await this.#acknowledged.of(this.#context.engine, topic) : [];
    const replicatedByMs = performance.now() + REPLICATION_MS;
    for (;;) {
      const { parts, upToDate, unavailable, hasAdvanced } = await this.#readPage(topic, signal);
      if (!upToDate) {
        if (hasAdvanced && !signal.aborted) continue;
        return unavailable[0]?.problem.detail ?? `${name} was not read to its end`;
      }
      if (parts.some(({ partition, highWatermark }) => highWatermark < (acknowledged[partition] ?? 0))) {
        if (performance.now() < replicatedByMs && !signal.aborted) {
          await sleep(REPLICATION_POLL_MS);
          continue;
        }
        this.warnings.push(`${name} has further records that are not replicated, and so cannot be read yet`);
      }
      const awaited = (this.#highWatermarks ??= parts.map(({ highWatermark }) => highWatermark));
      const blocked = parts.filter(({ end, highWatermark }) => end < highWatermark);
      const isPartial = count === 0 && blocked.some(({ partition, end }) => end < (awaited[partition] ?? 0));
      if (this.#matches().length < count || isPartial) return this.#describe(blocked.length > 0);
      this.#checkDecoding();
      if (this.#matches().length === 0) this.warnings.push(...this.#unknownFields());
      return null;
    }
  }

  #matches(): Row[] {
    return this.#rows.filter(({ result }) => result.isMatch);
  }

  async #readPage(topic: TopicInfo, signal: AbortSignal) {
    const options = readOptions({ ...this.#position, limit: 10_000, clamp: true }, { ...WHOLE_TOPIC, topic });
    const { parts, gaps, upToDate, unavailable } = await readForCaller(this.#context, topic, options, signal);
    const read = await this.#toRows(parts);
    // The position advances only now, so that the page is read again if the registry was unavailable.
    const cursor = formatCursor(new Map(parts.map((part) => [part.partition, part.next])), topic.topicId);
    const hasAdvanced = cursor !== this.#position.cursor;
    this.#position = { cursor };
    // A clear or a reset during the wait deletes records that were already read.
    const kept = this.#rows.filter((row) => gaps.length === 0 && row.record.offset >= parts[row.partition]!.logStart);
    this.#rows = kept.concat(read);
    this.#checkSize();
    return { parts, upToDate, unavailable, hasAdvanced };
  }

  async #toRows(parts: readonly { readonly partition: number; readonly records: readonly LogRecord[] }[]) {
    const { topic, filter, decoding } = this.#query;
    const records = parts.flatMap((part) => part.records);
    const learned = async (format: ValueFormat) => {
      const usesSerdes = format === "schema" && records.length > 0;
      const serdes = usesSerdes ? await this.#context.declaredSerdes(topic) : DEFAULT_SERDES;
      const decoder = decoderFor(this.#context, topic, format, serdes);
      if (decoder?.mayDecodeAny(records)) await decoder.learn(records);
      return decoder;
    };
    const decoder = await learned(decoding);
    const forFilter = filter === undefined || decoding === "schema" ? decoder : await learned("schema");
    return parts.flatMap(({ partition, records: ofPartition }) =>
      ofPartition.map((record): Row => {
        const decoded = decoder?.partsOf(record) ?? { key: null, value: null };
        const result = filter ? applyFilter(filter, partition, record, forFilter!.partsOf(record)) : { isMatch: true };
        return { partition, record, readable: decoder?.decode(record) ?? record, decoded, result };
      }),
    );
  }

  /**
   * Why the filter could not be evaluated on some record. A few binary values among readable ones are the malformed
   * records that a test sends on purpose, and they do lack the field. If all are binary, the filter can never match.
   */
  #unevaluated(): { readonly reason: string; readonly isMinor: boolean } | null {
    const results = this.#rows.map(({ result }) => result);
    const undecodable = results.find((result) => result.undecodable !== undefined)?.undecodable;
    if (undecodable !== undefined) return { reason: undecodable, isMinor: false };
    const binary = results.find(({ fields, isMatch }) => typeof fields === "string" && !isMatch)?.fields;
    return typeof binary === "string"
      ? { reason: binary, isMinor: results.some(({ fields }) => fields === true) }
      : null;
  }

  /** A misspelt field matches nothing, and would let an assertion of absence pass. */
  #unknownFields(): string[] {
    const { topic, testsExistence } = this.#query;
    const read = testsExistence ? [] : this.#rows.flatMap(({ result }) => [...(result.paths ?? [])]);
    return [...Map.groupBy(read, ([path]) => path)]
      .filter(([, uses]) => uses.every(([, exists]) => !exists))
      .map(([path]) => `no record of ${topic} has the filter's field ${path}; check its spelling`);
  }

  #checkDecoding(): void {
    const { topic, count, requiresDecoding } = this.#query;
    const unevaluated = this.#unevaluated();
    if (unevaluated !== null && (count > 0 || unevaluated.isMinor))
      this.warnings.push(`the filter skipped a record of ${topic}: ${unevaluated.reason}`);
    else if (unevaluated !== null)
      rejectUndecodable(
        `the filter cannot be evaluated on ${topic}, because ${unevaluated.reason}`,
        "register the schema, or begin the filter with a term that excludes the record, such as: key = ada and ...",
      );
    for (const { partition, record, decoded } of requiresDecoding ? this.#matches() : [])
      for (const [part, read] of Object.entries(decoded))
        if (read !== null && "fault" in read)
          rejectUndecodable(
            `the ${part} in ${topic} at partition ${partition}, offset ${record.offset} cannot be decoded: ${read.fault}`,
            "register the schema, exclude the record with a filter, or read the stored bytes",
          );
  }

  #describe(isBlocked: boolean): string {
    const { length } = this.#rows;
    const { topic, filter } = this.#query;
    const lines = this.#rows.slice(-SHOWN_RECORDS).map(({ readable, partition }) => {
      const text = readRecord(readable, partition, "auto");
      return `\n  ${text.slice(0, SHOWN_CHARS)}${text.length > SHOWN_CHARS ? "…" : ""}`;
    });
    const unevaluated = this.#unevaluated();
    return [
      `${topic} has ${length} record${length === 1 ? "" : "s"}`,
      filter ? ` (${this.#matches().length} matching${unevaluated === null ? "" : `; ${unevaluated.reason}`})` : "",
      isBlocked ? " before an open transaction, which GET /transactions lists" : "",
      length > SHOWN_RECORDS ? `, including these ${SHOWN_RECORDS}` : "",
      ...lines,
    ].join("");
  }

  #checkSize(): void {
    let sizeBytes = 0;
    for (const { record } of this.#rows)
      for (const { key, value } of [record, ...record.headers]) sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
    if (this.#rows.length <= RECORDS_MAX && sizeBytes <= SIZE_MIB_MAX * 2 ** 20) return;
    const { topic } = this.#query;
    const detail = `${topic} has more than ${RECORDS_MAX} records or ${SIZE_MIB_MAX} MiB`;
    const hint = `read it in pages with GET /topics/${topic}/records, or with vitrine consume`;
    rejectRequest("topic-too-large", detail, { hint });
  }
}

function rejectUndecodable(detail: string, hint: string): never {
  return rejectRequest("undecodable-record", detail, { hint });
}
