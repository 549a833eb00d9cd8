/**
 * Passes records through converters and transforms, in either direction. `errors.tolerance` decides whether a failed
 * record is skipped or fails the task (CN33).
 */
import { setImmediate } from "node:timers/promises";
import type { SourceConnector } from "../plugin/connector.ts";
import type { Converter } from "../plugin/converter.ts";
import type { ConnectHeader, ConnectRecord, SinkRecord, SourceRecord } from "../plugin/record.ts";
import type { SchemaAndValue } from "../plugin/schema.ts";
import { type Transformation, openTransforms } from "../transforms/open-transforms.ts";
import { serializeError, isRetriable } from "./call-port.ts";
import { DeliveredRecord } from "./delivered-record.ts";
import { findPlugin } from "./load-plugins.ts";
import { EVERY_PARTITION, type RawHeader, type RawRecord, type RecordEncoder } from "./record-transfer.ts";
import { schemaHeaders } from "./schema-headers.ts";
import type { TaskThread } from "./start-task.ts";
import type { ErrorPolicy, PipelineConfig, PluginUse, Stage, TopicIds, RecordFailure } from "./thread-calls.ts";

interface Converters {
  readonly key: Named<Converter>;
  readonly value: Named<Converter>;
  readonly header: Named<Converter>;
}

interface Named<Part> {
  readonly name: string;
  readonly part: Part;
}

interface ConnectorNeeds extends Pick<SourceConnector, "schemaHeader" | "afterTransforms"> {
  readonly takesTextAsBytes?: boolean;
  readonly keepsZeros?: boolean;
}

const NOTHING: SchemaAndValue = { schema: null, value: null };
/** A `put` that is waiting for its target continues after at most so many records were converted ahead. */
const AHEAD_STEP = 64;

export async function openPipeline(
  config: PipelineConfig,
  thread: TaskThread,
  { schemaHeader, afterTransforms, takesTextAsBytes = false, keepsZeros = false }: ConnectorNeeds = {},
): Promise<Pipeline> {
  const open = async ({ plugin, settings }: PluginUse, of: "key" | "value" | "header") => {
    const found = await findPlugin(plugin, "converter");
    const keepsUtf8 = takesTextAsBytes && of !== "header" && config.transforms.length === 0;
    const part = found.create(settings, of, { keepsUtf8, keepsZeros: keepsZeros && of === "value" });
    return { name: found.name, part };
  };
  const converters = {
    key: await open(config.key, "key"),
    value: await open(config.value, "value"),
    header: await open(config.header, "header"),
  };
  const last = schemaHeaders(schemaHeader, {
    key: { name: converters.key.name, settings: config.key.settings },
    value: { name: converters.value.name, settings: config.value.settings },
  });
  if (afterTransforms !== undefined && config.transforms.length > 0)
    last.unshift({ name: "after transforms", apply: afterTransforms });
  return new Pipeline(converters, [...(await openTransforms(config.transforms)), ...last], config.errors, thread);
}

export class Pipeline {
  readonly #converters: Converters;
  readonly #transforms: readonly Transformation[];
  readonly #policy: ErrorPolicy;
  readonly #thread: TaskThread;
  /** The current stage, for error reports. */
  #stage: Stage = "VALUE_CONVERTER";
  #className = "";
  #filtered = 0;

  constructor(converters: Converters, transforms: readonly Transformation[], policy: ErrorPolicy, thread: TaskThread) {
    this.#converters = converters;
    this.#transforms = transforms;
    this.#policy = policy;
    this.#thread = thread;
  }

  /** Transforms and serializes source records into `encoder`. Returns those that were neither filtered nor skipped. */
  toLog(records: readonly SourceRecord[], encoder: RecordEncoder): Promise<readonly SourceRecord[]> {
    return this.#each(
      records,
      (record) => this.#write(record),
      null,
      (result) => encoder.add(result),
    );
  }

  /**
   * Converts the first records for a later `toSink`, for as long as the task only waits. They may never be delivered,
   * so nothing is counted or reported here: the first record that fails is left to `toSink`, with all that follow it.
   */
  async convertAhead(records: readonly RawRecord[], topicIds: TopicIds, isWaiting: () => boolean): Promise<Converted> {
    const converted: (SinkRecord | null)[] = [];
    for (const record of records) {
      if (converted.length % AHEAD_STEP === 0) await setImmediate();
      if (!isWaiting()) break;
      try {
        const given = this.#read(record, topicIds.get(record.topic));
        converted.push(given instanceof Promise ? await given : given);
      } catch {
        break;
      }
    }
    return converted;
  }

  /** Deserializes and transforms consumed records. */
  async toSink(
    records: readonly RawRecord[],
    topicIds: TopicIds,
    ahead: Converted = [],
  ): Promise<readonly SinkRecord[]> {
    const results = ahead.filter((record) => record !== null);
    this.#filtered = ahead.length - results.length;
    await this.#each(
      records.slice(ahead.length),
      (record) => this.#read(record, topicIds.get(record.topic)),
      (record) => record,
      (result) => results.push(result),
    );
    return results;
  }

  /** Reports and skips a failed record, or throws if errors are not tolerated. */
  async skipOrFail(record: RawRecord | null, failure: RecordFailure): Promise<void> {
    const location = record === null ? "a record" : `${record.topic}-${record.partition}@${record.offset}`;
    const what = `${failure.message} (${location}, ${STAGE_LABELS[failure.stage]})`;
    const { worker, health, stopping } = this.#thread;
    const failed = record && {
      lastFailedRecord: { topic: record.topic, partition: record.partition!, offset: record.offset },
    };
    if (!this.#policy.tolerate) {
      if (failed !== null) void worker.call("count", [failed]);
      // Preserve the plugin's stack trace.
      throw Object.assign(new Error(`${what}; errors.tolerance=all would skip it`), { stack: failure.stack });
    }
    if (record !== null) {
      const own = withOwnBytes(record);
      // The record must reach the dead letter queue before its offset is committed.
      await health.retrying(() => worker.call("deadLetter", [own, failure]), stopping);
    }
    if (this.#policy.log) void worker.call("log", ["warn", `skipped ${what}`]);
    void worker.call("count", [{ skipped: 1, lastError: what, ...failed }]);
  }

  async #each<In, Out>(
    items: readonly In[],
    step: (item: In) => Out | null | Promise<Out | null>,
    rawOf: ((item: In) => RawRecord) | null,
    take: (result: Out) => void,
  ): Promise<readonly In[]> {
    /** Allocated when the first record is dropped. */
    let kept: In[] | null = null;
    for (const [at, item] of items.entries()) {
      let result: Out | null;
      try {
        const given = step(item);
        // Most converters are synchronous, and an await would cost more than the conversion.
        result = given instanceof Promise ? await given : given;
      } catch (error) {
        result = await this.#again(item, step, rawOf, error);
      }
      if (result === null) {
        kept ??= items.slice(0, at);
        continue;
      }
      take(result);
      kept?.push(item);
    }
    if (this.#filtered > 0) void this.#thread.worker.call("count", [{ filtered: this.#filtered }]);
    this.#filtered = 0;
    return kept ?? items;
  }

  async #again<In, Out>(
    item: In,
    step: (item: In) => Out | null | Promise<Out | null>,
    rawOf: ((item: In) => RawRecord) | null,
    thrown: unknown,
  ): Promise<Out | null> {
    const { health, stopping } = this.#thread;
    let isFirst = true;
    const operation = () => {
      if (!isFirst) return step(item);
      isFirst = false;
      throw thrown;
    };
    try {
      return await health.retrying(operation, stopping, this.#policy.retryTimeoutMs);
    } catch (error) {
      // The task is stopping or out of time. The record is not at fault, and is delivered again after the
      // next start (CN33).
      if (isRetriable(error))
        throw new Error(`${serializeError(error).message} (${STAGE_LABELS[this.#stage]}); see errors.retry.timeout`, {
          cause: error,
        });
      // Later records would fail alike, so skipping would drop them all.
      if (error instanceof Error && "fatal" in error && error.fatal === true) throw error;
      await this.skipOrFail(rawOf?.(item) ?? null, recordFailure(this.#stage, this.#className, error));
      return null;
    }
  }

  #at(stage: Stage, className: string): void {
    this.#stage = stage;
    this.#className = className;
  }

  /** Stays synchronous if all parts are. */
  #joined<Part extends SchemaAndValue | Bytes, Result>(
    parts: ConvertedParts<Part>,
    finish: (key: Part, value: Part, headers: readonly Part[]) => Result,
  ): Result | Promise<Result> {
    const { key, value, headers } = parts;
    if (key instanceof Promise || value instanceof Promise || headers.some((header) => header instanceof Promise))
      return this.#joinedLater(parts, finish);
    return finish(key, value, headers as readonly Part[]);
  }

  /** Sets the stage before each await, so that a failure is attributed to the right converter. */
  async #joinedLater<Part, Result>(
    { key, value, headers }: ConvertedParts<Part>,
    finish: (key: Part, value: Part, headers: readonly Part[]) => Result,
  ): Promise<Result> {
    const { key: ofKey, value: ofValue, header } = this.#converters;
    this.#at("KEY_CONVERTER", ofKey.name);
    const keyPart = await key;
    this.#at("HEADER_CONVERTER", header.name);
    const ready: Part[] = [];
    for (const one of headers) ready.push(await one);
    this.#at("VALUE_CONVERTER", ofValue.name);
    return finish(keyPart, await value, ready);
  }

  #transform(record: ConnectRecord): ConnectRecord | null {
    let now: ConnectRecord | null = record;
    for (const { name, apply } of this.#transforms) {
      this.#at("TRANSFORMATION", name);
      now = apply(now);
      if (now === null) {
        this.#filtered++;
        return null;
      }
    }
    return now;
  }

  #write(given: SourceRecord): RawRecord | null | Promise<RawRecord | null> {
    const record = this.#transform({
      topic: given.topic,
      partition: given.partition ?? null,
      key: given.key ?? NOTHING,
      value: given.value,
      headers: given.headers ?? NONE,
      timestampMs: given.timestampMs ?? null,
    });
    if (record === null) return null;
    const { topic, timestampMs, headers } = record;
    const partition = given.toEveryPartition === true ? EVERY_PARTITION : record.partition;
    const { key: ofKey, value: ofValue, header } = this.#converters;
    this.#at("KEY_CONVERTER", ofKey.name);
    const key = markHandled(ofKey.part.fromConnect(topic, record.key));
    this.#at("HEADER_CONVERTER", header.name);
    const headerBytes = mapped(headers, (one) => markHandled(header.part.fromConnect(topic, one)));
    this.#at("VALUE_CONVERTER", ofValue.name);
    const value = markHandled(ofValue.part.fromConnect(topic, record.value));
    return this.#joined({ key, value, headers: headerBytes }, (keyBytes, valueBytes, readyHeaders) => ({
      topic,
      partition,
      offset: -1,
      timestampMs: timestampMs ?? Date.now(),
      key: keyBytes,
      value: valueBytes,
      headers: mapped(headers, (one, at): RawHeader => ({ key: one.key, value: readyHeaders[at]! })),
    }));
  }

  #read(raw: RawRecord, topicId: string | undefined): SinkRecord | null | Promise<SinkRecord | null> {
    const { topic, offset, headers } = raw;
    const partition = raw.partition ?? 0;
    const original = topicId === undefined ? { topic, partition, offset } : { topic, partition, offset, topicId };
    const { key: ofKey, value: ofValue, header } = this.#converters;
    this.#at("KEY_CONVERTER", ofKey.name);
    const key = markHandled(ofKey.part.toConnect(topic, raw.key, headers));
    this.#at("HEADER_CONVERTER", header.name);
    const headerData = mapped(headers, (one) => markHandled(header.part.toConnect(topic, one.value)));
    this.#at("VALUE_CONVERTER", ofValue.name);
    const value = markHandled(ofValue.part.toConnect(topic, raw.value, headers));
    return this.#joined({ key, value, headers: headerData }, (keyData, valueData, readyHeaders) => {
      const record = this.#transform({
        topic,
        partition: original.partition,
        key: keyData,
        value: valueData,
        headers: mapped(headers, (one, at): ConnectHeader => ({ key: one.key, ...readyHeaders[at]! })),
        timestampMs: raw.timestampMs < 0 ? null : raw.timestampMs,
      });
      return record === null ? null : new DeliveredRecord(record, original, raw);
    });
  }
}

/** One entry for each record; null if a transform has filtered it. */
export type Converted = readonly (SinkRecord | null)[];

const NONE: readonly never[] = [];

/** Copies the record's bytes. Posting a view to another thread would copy the whole batch buffer. */
function withOwnBytes(record: RawRecord): RawRecord {
  const own = (bytes: Bytes) => bytes && new Uint8Array(bytes);
  const headers = record.headers.map(({ key, value }) => ({ key, value: own(value) }));
  return { ...record, key: own(record.key), value: own(record.value), headers };
}

/** Avoids an allocation for records without headers. */
function mapped<In, Out>(items: readonly In[], make: (item: In, at: number) => Out): readonly Out[] {
  return items.length === 0 ? NONE : items.map(make);
}

/** Prevents an unhandled rejection if another part of the record fails first. */
function markHandled<Part>(given: Part | Promise<Part>): Part | Promise<Part> {
  if (given instanceof Promise) given.catch(() => undefined);
  return given;
}

type Bytes = Uint8Array | null;

interface ConvertedParts<Part> {
  readonly key: Part | Promise<Part>;
  readonly value: Part | Promise<Part>;
  readonly headers: readonly (Part | Promise<Part>)[];
}

export function recordFailure(stage: Stage, className: string, error: unknown): RecordFailure {
  const { name, message, stack } = serializeError(error);
  return { stage, className, error: name, message, stack };
}

const STAGE_LABELS: Readonly<Record<Stage, string>> = {
  TASK_PUT: "writing it",
  TRANSFORMATION: "a transform",
  KEY_CONVERTER: "converting its key",
  VALUE_CONVERTER: "converting its value",
  HEADER_CONVERTER: "converting its headers",
};
