/** Reads the entries of a Redis stream in order. The position is a source offset, so no consumer group is needed. */
import type {
  ConfigOf,
  ConnectValue,
  SettingDefs,
  SourceContext,
  SourceRecord,
  SourceTask,
} from "@vitrine/connect/plugin";
import { defineSource } from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";
import { crc32 } from "node:zlib";
import { textOrBytes } from "../exact-bytes.ts";
import { openRedis, REDIS_CONNECTION, type RedisClient, redisError } from "./redis-settings.ts";
import {
  checkStream,
  entriesReadAfter,
  STREAM_START,
  type StreamInfo,
  type StreamPosition,
} from "./stream-position.ts";

/** Pausing the task waits for a blocked read. */
const BLOCK_MS = 500;

const CONFIG = {
  ...REDIS_CONNECTION,
  "redis.stream.name": { type: "string", doc: "The key of the stream.", importance: "high" },
  topic: {
    type: "string",
    doc: "The topic to write to; ${stream} stands for the name of the stream.",
    default: "${stream}",
    importance: "high",
  },
  "redis.stream.offset": {
    type: "string",
    doc: "The entry after which a new connector starts; 0-0 reads the whole stream.",
    default: "0-0",
    check: (value) => (/^\d+(?:-\d+)?$/.test(value) ? null : "must be the id of an entry, for example 0-0"),
  },
  "redis.stream.consumer.group": {
    type: "string",
    doc: "No group is joined. A new connector fails if this group exists, because it would ignore the group's position.",
    default: null,
    importance: "low",
  },
  "fail.on.data.loss": {
    type: "boolean",
    doc: "The task fails if entries were trimmed before they were read; false: it logs that and continues.",
    default: true,
  },
  "batch.size": {
    type: "int",
    doc: "The maximum number of entries read at once.",
    default: 500,
    min: 1,
    max: 100_000,
    importance: "low",
  },
} as const satisfies SettingDefs;

type Config = ConfigOf<typeof CONFIG>;

/** An id, and names and values in turn. */
type Entry = readonly [Buffer, readonly Buffer[]];

interface StreamRead {
  readonly entries: readonly Entry[];
  /** Null if the stream does not exist, or the user may not inspect it. */
  readonly info: StreamInfo | null;
  /** The entry that has the id of the position. */
  readonly stored: Entry | undefined;
}

class RedisSourceTask implements SourceTask {
  readonly #config: Config;
  readonly #key: string;
  #context: SourceContext | null = null;
  #client: RedisClient | null = null;
  #position: StreamPosition;
  /** The position is that of an entry that was read, and not the configured start. */
  #hasRead = false;
  #mayInspect = true;
  #lastWarning = "";

  constructor(config: Config) {
    this.#config = config;
    this.#key = config["redis.stream.name"];
    this.#position = { id: config["redis.stream.offset"], crc32: null, entriesRead: null };
  }

  async start(context: SourceContext): Promise<void> {
    this.#context = context;
    const [stored] = await context.offsets([{ stream: this.#key }]);
    if (typeof stored?.["id"] !== "string") return;
    this.#position = { crc32: null, entriesRead: null, ...stored, id: stored["id"] };
    this.#hasRead = true;
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    let read: StreamRead;
    let group: ReadonlyMap<string, unknown> | undefined;
    const client = (this.#client ??= await openRedis(this.#config));
    try {
      group = await this.#existingGroup(client);
      read = await this.#read(client);
      // Only waits: the next poll reads the entry together with the state of the stream.
      if (read.entries.length === 0)
        await client.send(["XREAD", "COUNT", "1", "BLOCK", String(BLOCK_MS), "STREAMS", this.#key, this.#position.id]);
    } catch (error) {
      this.stop();
      if (signal.aborted) return [];
      throw redisError(this.#config, error);
    }
    if (group !== undefined) throw groupError(group);
    return this.#canContinue(read) ? this.#records(read) : [];
  }

  stop(): void {
    this.#client?.close();
    this.#client = null;
  }

  /** The configured group, if it exists and no entry has been read yet (IO64). */
  async #existingGroup(client: RedisClient): Promise<ReadonlyMap<string, unknown> | undefined> {
    const name = this.#config["redis.stream.consumer.group"];
    if (!name || this.#hasRead) return undefined;
    try {
      const groups = (await client.send(["XINFO", "GROUPS", this.#key])) as readonly unknown[];
      return groups.map(fieldsOf).find((group) => String(group.get("name")) === name);
    } catch (error) {
      // A user who may only read is warned about XINFO by the read that follows.
      if (/^(?:ERR no such key|NOPERM)/.test((error as Error).message)) return undefined;
      throw error;
    }
  }

  async #read(client: RedisClient): Promise<StreamRead> {
    const [key, { id }] = [this.#key, this.#position];
    const xread = ["XREAD", "COUNT", String(this.#config["batch.size"]), "STREAMS", key, id];
    const entriesOf = (reply: unknown) => (reply as readonly (readonly [Buffer, Entry[]])[] | null)?.[0]?.[1] ?? [];
    if (!this.#mayInspect) return { entries: entriesOf(await client.send(xread)), info: null, stored: undefined };
    try {
      const [read, info, range] = await client.transact([
        xread,
        ["XINFO", "STREAM", key],
        ["XRANGE", key, id, id, "COUNT", "1"],
      ]);
      if (read instanceof Error) throw read;
      return {
        entries: entriesOf(read),
        info: info instanceof Error ? null : infoOf(info),
        stored: (range as Entry[])[0],
      };
    } catch (error) {
      if (!(error as Error).message.startsWith("NOPERM")) throw error;
      this.#mayInspect = false;
      this.#warn(`trimming of ${key} cannot be detected without MULTI, XINFO and XRANGE: ${(error as Error).message}`);
      return this.#read(client);
    }
  }

  /** False if the position was reset, so that the entries must be read again. */
  #canContinue({ info, stored }: StreamRead): boolean {
    if (info === null || !this.#hasRead) return true;
    const { id } = this.#position;
    const check = checkStream(this.#position, info, stored === undefined ? null : checksumOf(stored));
    if (check.state === "recreated") {
      this.#warn(`the stream ${this.#key} is not the one that was read up to ${id}; reading it from its beginning`);
      this.#position = STREAM_START;
      return false;
    }
    if (check.state === "uncertain")
      this.#warn(`entries of the stream ${this.#key} after ${id} may have been removed unread`);
    if (check.state !== "trimmed") return true;
    const loss = `${check.lost} entries of the stream ${this.#key} after ${id} were trimmed before they were read`;
    if (this.#config["fail.on.data.loss"])
      throw new Error(`${loss}; to continue without them, set fail.on.data.loss=false`);
    this.#warn(loss);
    return true;
  }

  #warn(message: string): void {
    if (message !== this.#lastWarning) this.#context!.log("warn", message);
    this.#lastWarning = message;
  }

  #records({ entries, info }: StreamRead): SourceRecord[] {
    if (entries.length === 0) return [];
    const ids = entries.map(([id]) => id.toString());
    const entriesRead = info && entriesReadAfter(this.#position, info, ids);
    const topic = this.#config.topic.replaceAll("${stream}", () => this.#key);
    const sourcePartition = { stream: this.#key };
    this.#hasRead = true;
    return entries.map((entry, i) => {
      const id = ids[i]!;
      // Only the last count is certain, because entries between the others may have been deleted.
      this.#position = { id, crc32: checksumOf(entry), entriesRead: i === entries.length - 1 ? entriesRead : null };
      return {
        topic,
        key: { value: id },
        value: { value: valueOf(entry) },
        // An id starts with the time of the entry, unless its writer chose the id.
        timestampMs: /^\d{12,14}-/.test(id) ? Number(id.split("-")[0]) : null,
        sourcePartition,
        sourceOffset: { ...this.#position },
      };
    });
  }
}

function pairsOf<Item>(items: readonly Item[]): (readonly [Item, Item])[] {
  return Array.from({ length: items.length / 2 }, (_, i) => [items[2 * i]!, items[2 * i + 1]!]);
}

function fieldsOf(reply: unknown): ReadonlyMap<string, unknown> {
  return new Map(pairsOf(reply as readonly unknown[]).map(([name, value]) => [String(name), value]));
}

function groupError(group: ReadonlyMap<string, unknown>): Error {
  const [name, lastId, pending] = ["name", "last-delivered-id", "pending"].map((field) => String(group.get(field)));
  return new Error(
    `the consumer group ${name} exists, but this connector cannot join it; remove redis.stream.consumer.group, and set redis.stream.offset=${lastId} to start after the entries delivered to the group (${pending} of them are not acknowledged)`,
  );
}

function infoOf(reply: unknown): StreamInfo {
  const fields = fieldsOf(reply);
  const idOf = (value: unknown) => (value as Buffer | undefined)?.toString() ?? null;
  return {
    length: fields.get("length") as number,
    firstId: idOf((fields.get("first-entry") as Entry | null)?.[0]),
    lastGeneratedId: idOf(fields.get("last-generated-id"))!,
    entriesAdded: (fields.get("entries-added") as number | undefined) ?? null,
    maxDeletedId: idOf(fields.get("max-deleted-entry-id")),
  };
}

function checksumOf([, fields]: Entry): number {
  return fields.reduce((sum, field) => crc32(field, sum), 0);
}

/** An object, or a list of pairs if a name is repeated or binary. Values that are not UTF-8 stay bytes (IO63). */
function valueOf([, fields]: Entry): ConnectValue {
  const pairs = pairsOf(fields.map(textOrBytes));
  const names = new Set(pairs.map(([name]) => name).filter((name) => typeof name === "string"));
  return names.size === pairs.length ? objectOf(pairs as (readonly [string, ConnectValue])[]) : pairs;
}

export const redisSource = defineSource({
  name: "RedisStreamSource",
  aliases: ["RedisStreamSourceConnector", "com.redis.kafka.connect.RedisStreamSourceConnector"],
  version: "1.0",
  type: "source",
  doc: "Writes the entries of a Redis stream.",
  config: CONFIG,
  plan: () => [{}],
  task: (config) => new RedisSourceTask(config),
});
