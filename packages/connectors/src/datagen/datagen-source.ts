/** Generates sample records at a configurable rate. The same seed gives the same records, except for their times. */
import type { Position, Schema, SourceContext, SourceRecord, SourceTask } from "@vitrine/connect/plugin";
import { defineSource } from "@vitrine/connect/plugin";
import { ownValue, randomBelow, seededRandom } from "@vitrine/core";
import { pause } from "../pause.ts";
import type { RecordSet } from "./quickstarts.ts";
import { QUICKSTARTS, type RecordSetConfig, RecordSetError, recordSetOf } from "./record-set.ts";

/** Small batches are released before garbage collection promotes them. */
const BATCH_MAX = 2_000;

interface DatagenConfig extends RecordSetConfig {
  readonly "kafka.topic": string;
  readonly "max.interval": number;
  readonly iterations: number;
  readonly "random.seed": number;
}

class DatagenTask implements SourceTask {
  readonly #config: DatagenConfig;
  #set: RecordSet | null = null;
  #keySchema: Schema = { type: "string", optional: true };
  #task = 0;
  #partition: Position = {};
  #iteration = 0;
  #nextMs = 0;

  constructor(config: DatagenConfig) {
    this.#config = config;
  }

  async start({ task, offsets }: SourceContext): Promise<void> {
    this.#set = await recordSetOf(this.#config);
    const { schema, keyField } = this.#set;
    this.#keySchema = schema.fields!.find(({ field }) => field === keyField)?.schema ?? this.#keySchema;
    this.#task = task;
    this.#partition = { "task.id": task };
    const [stored] = await offsets([this.#partition]);
    this.#iteration = Number(stored?.["current.iteration"] ?? 0);
    this.#nextMs = performance.now();
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    const { iterations, "max.interval": intervalMs } = this.#config;
    const isDone = () => iterations > 0 && this.#iteration >= iterations;
    if (isDone()) {
      await pause(60_000, signal);
      return [];
    }
    if (this.#nextMs > performance.now()) await pause(this.#nextMs - performance.now(), signal);
    if (signal.aborted) return [];
    const records: SourceRecord[] = [];
    const nowMs = performance.now();
    // Catch up after a late timer, but not after a pause.
    this.#nextMs = Math.max(this.#nextMs, nowMs - 1000);
    while (!isDone() && records.length < BATCH_MAX && this.#nextMs <= nowMs) {
      const random = seededRandom(this.#config["random.seed"] + this.#task * 0x9e3779b9 + this.#iteration * 0x85ebca6b);
      records.push(this.#record(random));
      if (intervalMs > 0) this.#nextMs += randomBelow(random, 1_000_000 * 2) * (intervalMs / 2_000_000);
    }
    return records;
  }

  #record(random: ReturnType<typeof seededRandom>): SourceRecord {
    const { schema, keyField, make } = this.#set!;
    const value = make(random, { iteration: this.#iteration, nowMs: Date.now() });
    this.#iteration += 1;
    return {
      topic: this.#config["kafka.topic"],
      key: { schema: this.#keySchema, value: keyField === null ? null : (ownValue(value, keyField) ?? null) },
      value: { schema, value },
      sourcePartition: this.#partition,
      sourceOffset: { "current.iteration": this.#iteration },
    };
  }
}

export const datagenSource = defineSource({
  name: "DatagenConnector",
  aliases: ["Datagen", "DatagenSource", "io.confluent.kafka.connect.datagen.DatagenConnector"],
  version: "1.0",
  type: "source",
  doc: "Generates sample data such as orders, users and page views.",
  config: {
    "kafka.topic": { type: "string", doc: "The topic to write to.", importance: "high" },
    quickstart: {
      type: "string",
      doc: "A built-in set of records; alternatively set schema.string or schema.filename.",
      default: null,
      oneOf: QUICKSTARTS.map(({ name }) => name),
      importance: "high",
    },
    "schema.string": { type: "string", doc: "An Avro record schema with arg.properties.", default: null },
    "schema.filename": { type: "string", doc: "A file on the worker that contains such a schema.", default: null },
    "schema.keyfield": { type: "string", doc: "The field that becomes the record key.", default: null },
    "max.interval": {
      type: "long",
      doc:
        "The maximum interval between two records of a task, in milliseconds; " +
        "the average is half of it. 0: no delay.",
      default: 500,
      min: 0,
      max: 86_400_000,
    },
    iterations: {
      type: "long",
      doc: "The number of records that each task writes; -1: no limit.",
      default: -1,
      min: -1,
    },
    "random.seed": {
      type: "long",
      doc: "The random seed; the same seed generates the same records.",
      default: 0,
      importance: "low",
    },
  },
  async validate(config) {
    try {
      await recordSetOf(config);
      return [];
    } catch (error) {
      if (error instanceof RecordSetError) return [{ setting: error.setting, message: error.message }];
      throw error;
    }
  },
  plan: (_config, maxTasks) => Array.from({ length: maxTasks }, () => ({})),
  task: (config) => new DatagenTask(config),
});
