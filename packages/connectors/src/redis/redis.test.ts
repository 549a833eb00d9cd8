/**
 * What the connectors send and read, without a Redis installation. The sink's commands are those of the manual, and the
 * source reads a list of entries that is reported as Redis 7 documents it. The long tier runs both on a real Redis.
 */
import { startSink, startSource } from "@vitrine/connect/testing";
import { expect, test } from "vitest";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import { DELETE_EVENT, TOMBSTONE, TRUNCATE_EVENT, UNWRAPPED_TRUNCATE } from "../../test/deletion-records.ts";
import { type Reply, startRedisServer } from "../../test/redis-server.ts";
import { redisSink } from "./redis-sink.ts";
import { redisSource } from "./redis-source.ts";
import { checkStream, entriesReadAfter, type StreamInfo } from "./stream-position.ts";

const RECORDS = [
  { topic: "users", key: { value: "ann" }, value: { value: { age: 31, city: "Oslo", pet: null } } },
  { topic: "notes", key: { value: 7 }, value: { value: "text" } },
  { topic: "users", key: { value: "bob" }, value: { value: null } },
];
const ANN = '{"age":31,"city":"Oslo","pet":null}';

test.each<[Record<string, string>, string[], number[]]>([
  [{}, [`SET users:ann ${ANN}`, "SET notes:7 text", "DEL users:bob"], []],
  [
    { "redis.command": "HSET", "redis.key": "a.${topic}", "redis.separator": "/", "redis.key.ttl": "9" },
    ["DEL a.users/ann", "HSET a.users/ann age 31 city Oslo", "EXPIRE a.users/ann 9", "DEL a.users/bob"],
    [1],
  ],
  [{ "redis.key": "${topic}x", "redis.keyspace": "b" }, [`SET b:ann ${ANN}`, "SET b:7 text", "DEL b:bob"], []],
  [{ "redis.command": "XADD" }, ["XADD users * age 31 city Oslo", "XADD notes * 7 text"], [2]],
  [{ "redis.type": "LIST" }, [`LPUSH users ${ANN}`, "LPUSH notes text"], [2]],
  [{ "redis.type": "LIST", "vitrine.defaults": "0.6" }, [`LPUSH users ${ANN}`, "LPUSH notes text"], []],
  [
    { "redis.type": "LIST", "redis.push.direction": "RIGHT", "redis.key": "all", "redis.key.ttl": "9" },
    [`RPUSH all ${ANN}`, "EXPIRE all 9", "RPUSH all text", "EXPIRE all 9"],
    [2],
  ],
  [{ "redis.command": "PUBLISH", "redis.key.ttl": "9" }, [`PUBLISH users ${ANN}`, "PUBLISH notes text"], [2]],
  [{ "redis.command": "SADD" }, [`SADD users ${ANN}`, "SADD notes text"], [2, 1]],
])("the sink with %j sends the documented commands", async (settings, expected, rejected) => {
  const commands: string[] = [];
  using server = await startRedisServer((command) => {
    commands.push(command.join(" "));
    return commands.at(-1) === "SADD notes text" ? new Error("WRONGTYPE Operation against a key") : "OK";
  });
  const uri = `redis://ann%40shop@127.0.0.1:${server.port}/3`;
  const sink = await startSink(redisSink, { "redis.uri": uri, "redis.password": "secret", ...settings });
  await sink.put(RECORDS);
  await sink.stop();
  expect(commands).toEqual(["AUTH ann@shop secret", "SELECT 3", ...expected]);
  expect(sink.reported.map(({ record }) => record.topic)).toEqual(rejected.map((at) => RECORDS[at]!.topic));
});

test.each([
  ["SET", ["SET", "DEL"], [2, 3]],
  ["RPUSH", ["RPUSH", "RPUSH"], [3]],
])("IO9 %s sends %j for a delete and its tombstone, and for truncates", async (command, expected, rejected) => {
  const names: unknown[] = [];
  using server = await startRedisServer(([name]) => (names.push(name), "OK"));
  const sink = await startSink(redisSink, {
    "redis.uri": `redis://127.0.0.1:${server.port}`,
    "redis.command": command,
  });
  await sink.put([DELETE_EVENT, TOMBSTONE, TRUNCATE_EVENT, UNWRAPPED_TRUNCATE]);
  await sink.stop();
  expect([names, sink.reported.map(({ record }) => record.original.offset)]).toEqual([expected, rejected]);
  expect(sink.reported[0]!.error.message).toContain("all rows of public.orders");
});

test.each([
  ["LOADING Redis is loading the dataset in memory", true],
  ["NOPERM User ann has no permissions", undefined],
])("the reply %s fails the whole batch", async (message, retriable) => {
  using server = await startRedisServer(([name]) => (name === "DEL" ? new Error(message) : "OK"));
  const sink = await startSink(redisSink, { "redis.uri": "redis://127.0.0.1", "redis.port": String(server.port) });
  const error = (await sink.put(RECORDS).catch((thrown: unknown) => thrown)) as Error & { retriable?: boolean };
  expect([error.message, error.retriable]).toEqual([`Redis at 127.0.0.1:${server.port}: ${message}`, retriable]);
});

const FIRST_MS = 1_700_000_000_000;

/** Entry number N has the id `idOf(N)`. Trimming removes those below `first`. */
class Stream {
  first = 0;
  length = 0;
  content = "old";

  idOf = (number: number) => `${FIRST_MS + Math.floor(number / 12)}-${number % 12}`;

  run = ([name, ...args]: readonly string[]): Reply => {
    const numbers = Array.from({ length: this.length }, (_, number) => number);
    const entries = numbers.map((number) => [this.idOf(number), ["n", `${number}`, "of", this.content]] as const);
    const kept = entries.slice(this.first);
    if (name === "XRANGE") return kept.filter(([id]) => id === args[1]);
    if (name === "XREAD") {
      const from = Math.max(this.first, entries.findIndex(([id]) => id === args.at(-1)) + 1);
      return [[args.at(-2)!, entries.slice(from, from + Number(args[1]))]];
    }
    return Object.entries({
      length: kept.length,
      "last-generated-id": entries.at(-1)![0],
      "max-deleted-entry-id": "0-0",
      "entries-added": this.length,
      "first-entry": kept[0] ?? null,
    }).flat();
  };
}

test("IO62 the source reads each entry once, counts trimmed ones, and detects a new stream", async () => {
  const draws = seededDraws(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const stream = new Stream();
  using server = await startRedisServer(stream.run);
  const settings = {
    "redis.uri": `redis://127.0.0.1:${server.port}`,
    "redis.stream.name": "events",
    topic: "from.${stream}",
    "batch.size": "3",
  };
  let offsets: Awaited<ReturnType<typeof startSource>>["offsets"] = new Map();
  const readBatch = async (from: number, more = {}) => {
    const source = await startSource(redisSource, { ...settings, ...more }, { offsets });
    const records = await source.next(1).finally(() => source.stop());
    offsets = source.offsets;
    expect(records).toMatchObject(
      Array.from({ length: Math.min(3, stream.length - from) }, (_, at) => ({
        topic: "from.events",
        key: { value: stream.idOf(from + at) },
        value: { value: { n: `${from + at}`, of: stream.content } },
        timestampMs: FIRST_MS + Math.floor((from + at) / 12),
      })),
    );
    return from + records.length;
  };
  [stream.first, stream.length] = [2, 9];
  let next = await readBatch(2);
  for (let round = 0; round < 8; round++) {
    stream.length += draws.between(1, 6);
    stream.first = draws.between(stream.first, Math.min(next + (round % 2) * 5, stream.length - 1));
    const lost = stream.first - next;
    if (lost > 0) await expect(readBatch(next)).rejects.toThrow(new RegExp(`^${lost} entries of the stream events`));
    next = await readBatch(Math.max(next, stream.first), lost > 0 ? { "fail.on.data.loss": "false" } : {});
  }
  [stream.first, stream.content] = [0, "new"];
  await readBatch(0);
});

const INFO: StreamInfo = { length: 4, firstId: "7-0", lastGeneratedId: "10-0", entriesAdded: 10, maxDeletedId: "0-0" };

test.each<[string, number | null, Partial<StreamInfo>, object]>([
  ["6-0", 6, {}, { state: "intact" }],
  ["4-0", 4, {}, { state: "trimmed", lost: 2 }],
  ["4-0", 4, { maxDeletedId: "5-0" }, { state: "uncertain" }],
  ["4-0", 4, { maxDeletedId: "4-0" }, { state: "trimmed", lost: 2 }],
  ["4-0", null, {}, { state: "uncertain" }],
  ["4-0", 4, { entriesAdded: null, maxDeletedId: null }, { state: "uncertain" }],
  ["6-0", 7, {}, { state: "recreated" }],
  ["8-0", 8, { maxDeletedId: "8-0" }, { state: "intact" }],
  ["8-0", 8, { maxDeletedId: "7-9" }, { state: "recreated" }],
  ["10-1", 3, {}, { state: "recreated" }],
])("IO62 the missing entry %s, read as number %s, with %j", (id, entriesRead, info, expected) => {
  expect(checkStream({ id, crc32: 1, entriesRead }, { ...INFO, ...info }, null)).toEqual(expected);
});

test("IO62 after a deletion, only the end of the stream tells how many entries were read", () => {
  const position = { id: "7-0", crc32: 1, entriesRead: 7 };
  const counts = [["8-0"], ["8-0", "10-0"]].map((ids) =>
    entriesReadAfter(position, { ...INFO, maxDeletedId: "9-0" }, ids),
  );
  expect(counts).toEqual([null, 10]);
});
