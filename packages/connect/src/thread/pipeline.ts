/**
 * Passes records through converters and transforms, in either direction. `errors.tolerance` decides whether a failed
 * record is skipped or fails the task (CN33).
 */
import type { SourceConnector } from "../plugin/connector.ts";
import type { Converter } from "../plugin/converter.ts";
import type { ConnectHeader, ConnectRecord, SinkRecord, SourceRecord } from "../plugin/record.ts";
import type { SchemaAndValue } from "../plugin/schema.ts";
import { type Transformation, openTransforms } from "../transforms/open-transforms.ts";
import { carry, isRetriable } from "./call-port.ts";
import { DeliveredRecord } from "./delivered-record.ts";
import { findPlugin } from "./load-plugins.ts";
import type { RawHeader, RawRecord } from "./record-transfer.ts";
import { schemaHeaders } from "./schema-headers.ts";
import type { TaskThread } from "./start-task.ts";
import type { ErrorPolicy, PipelineConfig, PluginUse, Stage, TopicIds, Trouble } from "./thread-calls.ts";

interface Converters {
  readonly key: Named<Converter>;
  readonly value: Named<Converter>;
  readonly header: Named<Converter>;
}

interface Named<Part> {
  readonly name: string;
  readonly part: Part;
}

const NOTHING: SchemaAndValue = { schema: null, value: null };

export async function openPipeline(
  config: PipelineConfig,
  thread: TaskThread,
  { schemaHeader, afterTransforms }: Pick<SourceConnector, "schemaHeader" | "afterTransforms"> = {},
): Promise<Pipeline> {
  const open = async ({ plugin, settings }: PluginUse, of: "key" | "value" | "header") => {
    const found = await findPlugin(plugin, "converter");
    return { name: found.name, part: found.create(settings, of) };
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
  /** What is being done, for the words when it fails. */
  #stage: Stage = "VALUE_CONVERTER";
  #className = "";
  #filtered = 0;

  constructor(converters: Converters, transforms: readonly Transformation[], policy: ErrorPolicy, thread: TaskThread) {
    this.#converters = converters;
    this.#transforms = transforms;
    this.#policy = policy;
    this.#thread = thread;
  }

  /** What a source gave, as bytes. */
  toLog(records: readonly SourceRecord[]): Promise<Results<SourceRecord, RawRecord>> {
    return this.#each(records, (record) => this.#write(record), null);
  }

  /** What the log gave, as a sink reads it. */
  async toSink(records: readonly RawRecord[], topicIds: TopicIds): Promise<readonly SinkRecord[]> {
    const { results } = await this.#each(
      records,
      (record) => this.#read(record, topicIds.get(record.topic)),
      (record) => record,
    );
    return results;
  }

  /** A record that cannot go on: told, counted and skipped, or the end of the task. */
  async giveUp(record: RawRecord | null, trouble: Trouble): Promise<void> {
    const place = record === null ? "a record" : `${record.topic}-${record.partition}@${record.offset}`;
    const what = `${trouble.message} (${place}, ${WORDS[trouble.stage]})`;
    if (!this.#policy.tolerate)
      // Where it was thrown is where the plugin did it, not here.
      throw Object.assign(new Error(`${what}; errors.tolerance=all would skip it`), { stack: trouble.stack });
    const { worker, health, stopping } = this.#thread;
    if (record !== null) {
      const own = withOwnBytes(record);
      // A record that is not in the dead letter queue yet would be lost with the offset that passes it.
      await health.retrying(() => worker.call("deadLetter", [own, trouble]), stopping);
    }
    if (this.#policy.log) void worker.call("log", ["warn", `skipped ${what}`]);
    void worker.call("count", [{ skipped: 1, lastError: what }]);
  }

  async #each<In, Out>(
    items: readonly In[],
    step: (item: In) => Out | null | Promise<Out | null>,
    rawOf: ((item: In) => RawRecord) | null,
  ): Promise<Results<In, Out>> {
    const results: Out[] = [];
    /** null: none was left out so far. */
    let kept: In[] | null = null;
    for (const [at, item] of items.entries()) {
      let result: Out | null;
      try {
        const given = step(item);
        // Most converters answer at once, and a turn of the loop for each record costs more than the record.
        result = given instanceof Promise ? await given : given;
      } catch (error) {
        result = await this.#again(item, step, rawOf, error);
      }
      if (result === null) {
        kept ??= items.slice(0, at);
        continue;
      }
      results.push(result);
      kept?.push(item);
    }
    if (this.#filtered > 0) void this.#thread.worker.call("count", [{ filtered: this.#filtered }]);
    this.#filtered = 0;
    return { results, kept: kept ?? items };
  }

  async #again<In, Out>(
    item: In,
    step: (item: In) => Out | null | Promise<Out | null>,
    rawOf: ((item: In) => RawRecord) | null,
    thrown: unknown,
  ): Promise<Out | null> {
    const { health, stopping } = this.#thread;
    let isFirst = true;
    const act = () => {
      if (!isFirst) return step(item);
      isFirst = false;
      throw thrown;
    };
    try {
      return await health.retrying(act, stopping, this.#policy.retryTimeoutMs);
    } catch (error) {
      // The task is stopping or out of time. The record is not at fault, and is delivered again after the next start (CN33).
      if (isRetriable(error))
        throw new Error(`${carry(error).message} (${WORDS[this.#stage]}); see errors.retry.timeout`, { cause: error });
      // Later records would fail alike, so skipping would drop them all.
      if (error instanceof Error && "fatal" in error && error.fatal === true) throw error;
      await this.giveUp(rawOf?.(item) ?? null, troubleOf(this.#stage, this.#className, error));
      return null;
    }
  }

  #at(stage: Stage, className: string): void {
    this.#stage = stage;
    this.#className = className;
  }

  /** Without a promise where none was given. */
  #joined<Part extends SchemaAndValue | Bytes, Result>(
    parts: ConvertedParts<Part>,
    finish: (key: Part, value: Part, headers: readonly Part[]) => Result,
  ): Result | Promise<Result> {
    const { key, value, headers } = parts;
    if (key instanceof Promise || value instanceof Promise || headers.some((header) => header instanceof Promise))
      return this.#joinedLater(parts, finish);
    return finish(key, value, headers as readonly Part[]);
  }

  /** Whose answer fails is at fault, and not what was begun last. */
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
    const { topic, partition, timestampMs, headers } = record;
    const { key: ofKey, value: ofValue, header } = this.#converters;
    this.#at("KEY_CONVERTER", ofKey.name);
    const key = heard(ofKey.part.fromConnect(topic, record.key));
    this.#at("HEADER_CONVERTER", header.name);
    const headerBytes = mapped(headers, (one) => heard(header.part.fromConnect(topic, one)));
    this.#at("VALUE_CONVERTER", ofValue.name);
    const value = heard(ofValue.part.fromConnect(topic, record.value));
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
    const key = heard(ofKey.part.toConnect(topic, raw.key, headers));
    this.#at("HEADER_CONVERTER", header.name);
    const headerData = mapped(headers, (one) => heard(header.part.toConnect(topic, one.value)));
    this.#at("VALUE_CONVERTER", ofValue.name);
    const value = heard(ofValue.part.toConnect(topic, raw.value, headers));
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

/** Records that went on, and what they came from; the others were filtered or skipped. */
export interface Results<In, Out> {
  readonly results: readonly Out[];
  readonly kept: readonly In[];
}

const NONE: readonly never[] = [];

/** Its bytes are views on those of many others, which would all go along to the other thread. */
function withOwnBytes(record: RawRecord): RawRecord {
  const own = (bytes: Bytes) => bytes && new Uint8Array(bytes);
  const headers = record.headers.map(({ key, value }) => ({ key, value: own(value) }));
  return { ...record, key: own(record.key), value: own(record.value), headers };
}

/** Records mostly have no headers. */
function mapped<In, Out>(items: readonly In[], make: (item: In, at: number) => Out): readonly Out[] {
  return items.length === 0 ? NONE : items.map(make);
}

/** Where another part of the record fails first, nobody waits for this one. */
function heard<Part>(given: Part | Promise<Part>): Part | Promise<Part> {
  if (given instanceof Promise) given.catch(() => undefined);
  return given;
}

type Bytes = Uint8Array | null;

interface ConvertedParts<Part> {
  readonly key: Part | Promise<Part>;
  readonly value: Part | Promise<Part>;
  readonly headers: readonly (Part | Promise<Part>)[];
}

export function troubleOf(stage: Stage, className: string, error: unknown): Trouble {
  const { name, message, stack } = carry(error);
  return { stage, className, error: name, message, stack };
}

const WORDS: Readonly<Record<Stage, string>> = {
  TASK_PUT: "writing it",
  TRANSFORMATION: "a transform",
  KEY_CONVERTER: "converting its key",
  VALUE_CONVERTER: "converting its value",
  HEADER_CONVERTER: "converting its headers",
};
