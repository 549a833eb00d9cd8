/** Writes records to Redis as strings, hashes, stream entries, list or set members, or messages. */
import type {
  ConfigOf,
  SchemaAndValue,
  SettingDefs,
  SinkContext,
  SinkRecord,
  SinkTask,
  TopicOffset,
  TopicPartition,
  ValueForms,
} from "@vitrine/connect/plugin";
import { defineSink, isMembers } from "@vitrine/connect/plugin";
import { Deletions, rejectTruncate } from "../deletions.ts";
import { exactBytes, memberOf } from "../exact-bytes.ts";
import { FORM_SETTINGS, formsOf, keyFormsOf } from "../value-forms.ts";
import {
  isRecordError,
  openRedis,
  REDIS_CONNECTION,
  type RedisClient,
  type RedisCommand,
  redisError,
} from "./redis-settings.ts";

const IN_FLIGHT_MAX = 1000;

/** Older versions of the original choose the command by `redis.type`. */
const COMMAND_OF_TYPE = new Map([
  ["STRING", "SET"],
  ["HASH", "HSET"],
  ["STREAM", "XADD"],
  ["LIST", "LPUSH"],
  ["SET", "SADD"],
]);

const CONFIG = {
  ...REDIS_CONNECTION,
  "redis.command": {
    type: "string",
    doc: "SET and HSET store the latest value of each key; XADD, RPUSH, LPUSH and SADD add to one key; PUBLISH notifies subscribers.",
    default: "SET",
    oneOf: ["SET", "HSET", "XADD", "RPUSH", "LPUSH", "SADD", "PUBLISH"],
    importance: "high",
  },
  "redis.key": {
    type: "string",
    doc: "The key, or for SET and HSET the prefix of the record's key; ${topic} stands for the topic.",
    default: "${topic}",
    importance: "high",
  },
  "redis.separator": { type: "string", doc: "Between the prefix and the record's key.", default: ":" },
  "redis.key.ttl": {
    type: "long",
    doc: "Seconds after its last write at which a key expires; -1: never.",
    default: -1,
    min: -1,
    max: 2_000_000_000,
    importance: "low",
  },
  ...FORM_SETTINGS,
  "behavior.on.null.values": {
    type: "string",
    doc: "Except for SET and HSET, a tombstone is ignored, or is an error. Unset: an error, unless it follows its delete event.",
    default: null,
    earlierDefault: "ignore",
    oneOf: ["ignore", "fail"],
    importance: "low",
  },
  "redis.type": {
    type: "string",
    doc: "Replaces redis.command.",
    default: null,
    oneOf: [...COMMAND_OF_TYPE.keys()],
    hidden: true,
  },
  "redis.push.direction": {
    type: "string",
    doc: "For redis.type=LIST.",
    default: "LEFT",
    oneOf: ["LEFT", "RIGHT"],
    hidden: true,
  },
  "redis.keyspace": { type: "string", doc: "Replaces redis.key.", default: null, hidden: true },
} as const satisfies SettingDefs;

type Config = ConfigOf<typeof CONFIG>;

interface Write {
  readonly record: SinkRecord;
  readonly commands: readonly RedisCommand[];
}

class RedisSinkTask implements SinkTask {
  readonly #config: Config;
  readonly #deletions: Deletions;
  readonly #isByKey: boolean;
  #context: SinkContext | null = null;
  #client: RedisClient | null = null;

  constructor(config: Config) {
    this.#config = config;
    this.#isByKey = ["SET", "HSET"].includes(commandNameOf(config));
    this.#deletions = new Deletions(config["behavior.on.null.values"], "ignore, or use redis.command=SET or HSET");
  }

  /** Connects at once, so that an unreachable server shows in the status before the first record. */
  async start(context: SinkContext): Promise<void> {
    this.#context = context;
    await this.#connected().catch((error: Error & { retriable?: boolean }) => {
      if (error.retriable !== true) throw error;
      context.reportConnection(error.message);
    });
  }

  open(partitions: readonly TopicPartition[]): void {
    this.#deletions.forget(partitions);
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    const writes: Write[] = [];
    const rejected: { readonly record: SinkRecord; readonly error: Error }[] = [];
    if (!this.#isByKey) this.#deletions.observe(records);
    for (const record of records) {
      try {
        if (this.#isByKey) rejectTruncate(record);
        else if (this.#deletions.isOmitted(record)) continue;
        else this.#deletions.check(record);
        writes.push({ record, commands: commandsOf(record, this.#config) });
      } catch (error) {
        rejected.push({ record, error: error as Error });
      }
    }
    const client = await this.#connected();
    for (let from = 0; from < writes.length; from += IN_FLIGHT_MAX) {
      const batch = writes.slice(from, from + IN_FLIGHT_MAX);
      // Pipelined in order over one connection.
      const errors = await Promise.all(batch.map(({ commands }) => run(client, commands)));
      const failure = errors.find((error) => error !== null && !isRecordError(error));
      if (failure !== undefined) {
        // After a failover, the same name may lead to the new primary.
        this.stop();
        throw redisError(this.#config, failure);
      }
      for (const [i, error] of errors.entries())
        if (error !== null) rejected.push({ record: batch[i]!.record, error: redisError(this.#config, error) });
    }
    // Reported last, so that a retry of the batch does not report them twice.
    for (const { record, error } of rejected) await this.#context!.report(record, error);
  }

  commit(offsets: readonly TopicOffset[]): readonly TopicOffset[] {
    return this.#deletions.committable(offsets);
  }

  stop(): void {
    this.#client?.close();
    this.#client = null;
  }

  async #connected(): Promise<RedisClient> {
    if (this.#client?.isReady() === true) return this.#client;
    this.stop();
    this.#client = await openRedis(this.#config);
    this.#context!.reportConnection(null);
    return this.#client;
  }
}

/** Returns the error, or null. Several commands run atomically. */
async function run(client: RedisClient, commands: readonly RedisCommand[]): Promise<Error | null> {
  try {
    const replies = await (commands.length > 1 ? client.transact(commands) : Promise.all(commands.map(client.send)));
    return replies.find((reply) => reply instanceof Error) ?? null;
  } catch (error) {
    return error as Error;
  }
}

function commandNameOf(config: Config): string {
  const name = COMMAND_OF_TYPE.get(config["redis.type"] ?? "") ?? config["redis.command"];
  return config["redis.type"] === "LIST" && config["redis.push.direction"] === "RIGHT" ? "RPUSH" : name;
}

function commandsOf({ topic, key, value: data }: SinkRecord, config: Config): readonly RedisCommand[] {
  const { value } = data;
  const forms = formsOf(config);
  const bytesOf = (of: SchemaAndValue) => exactBytes(of, of === key ? keyFormsOf(config) : forms);
  const name = commandNameOf(config);
  const base = (config["redis.keyspace"] ?? config["redis.key"]).replaceAll("${topic}", () => topic);
  const ttlS = name === "PUBLISH" ? -1 : config["redis.key.ttl"];
  const expiry = (target: string | Buffer) => (ttlS > 0 ? [["EXPIRE", target, String(ttlS)]] : []);
  if (name !== "SET" && name !== "HSET") {
    if (name !== "XADD") return [[name, base, bytesOf(data)], ...expiry(base)];
    const fields = isMembers(value) ? fieldsOf(data, forms) : [bytesOf(key), bytesOf(data)];
    if (fields.length === 0)
      throw new Error("the record's value has only null fields, but a stream entry needs a field");
    return [[name, base, "*", ...fields], ...expiry(base)];
  }
  if (key.value === null) throw new Error(`the record has no key, which redis.command=${name} requires`);
  const own = Buffer.concat([Buffer.from(base === "" ? "" : base + config["redis.separator"]), bytesOf(key)]);
  if (value === null) return [["DEL", own]];
  if (name === "SET") return [[name, own, bytesOf(data)], ...expiry(own)];
  if (!isMembers(value)) throw new Error("the record's value is not an object, which redis.command=HSET requires");
  const fields = fieldsOf(data, forms);
  // Deleting the old hash removes the fields that the record no longer has.
  return [["DEL", own], ...(fields.length === 0 ? [] : [[name, own, ...fields], ...expiry(own)])];
}

/** Names and values in turn, without the null ones. */
function fieldsOf(data: SchemaAndValue, forms: ValueForms): Buffer[] {
  return Object.keys(data.value ?? {}).flatMap((name) => {
    const member = memberOf(data, name);
    return member.value === null ? [] : [exactBytes({ value: name }, forms), exactBytes(member, forms)];
  });
}

export const redisSink = defineSink({
  name: "RedisSink",
  aliases: ["RedisSinkConnector", "com.redis.kafka.connect.RedisSinkConnector"],
  version: "1.0",
  type: "sink",
  doc: "Writes records to Redis as strings, hashes, streams, lists, sets or messages.",
  config: CONFIG,
  task: (config) => new RedisSinkTask(config),
});
