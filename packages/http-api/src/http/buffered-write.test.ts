import type { CallerIdentity, ProduceOutcome, Producer } from "@vitrine/kafka-client";
import { partitionOfKey } from "@vitrine/protocol";
import type { FastifyReply } from "fastify";
import { expect, test } from "vitest";
import { MemoryEngine } from "../../test/memory-engine.ts";
import { failed, problemFrom, range, written } from "../../test/write-fixtures.ts";
import { parseRecordsBody } from "../body/envelope.ts";
import { produceBatches } from "./buffered-write.ts";
import { writeOptions } from "../writing/produce/write-options.ts";

const KEY = { kind: "key", name: "a", producerId: 7 } as const;
const PRODUCER = { ...KEY, kind: "producer", epoch: 0, sequence: 0 } as const;
const DUPLICATE = { ...written(5), duplicate: true } as const;
const PRODUCERS_CHOICE = 49;
const to = (partition: number | null, fields = {}) => ({ partition, value: 1, ...fields });
const TOO_LARGE = to(0, { value: "x".repeat(500) });

interface Terms {
  /** By partition. */
  readonly outcomes?: readonly ProduceOutcome[];
  readonly identity?: CallerIdentity;
  readonly acks?: string;
  readonly partitionCount?: number;
}

async function produce(body: object, { outcomes = [], identity, acks = "all", partitionCount = 50 }: Terms = {}) {
  const engine = new MemoryEngine();
  engine.create("t", partitionCount, { "max.message.bytes": "300" });
  const head = new Map<string, unknown>();
  const reply = {
    code: (status: number): object => reply.header("status", status),
    header(name: string, value: unknown): object {
      head.set(name, value);
      return reply;
    },
  };
  const send: Producer["send"] = async ({ partition }) => outcomes[partition] ?? written(5);
  const producer = { send, partitionFor: () => PRODUCERS_CHOICE } as unknown as Producer;
  const records = parseRecordsBody(Buffer.from(JSON.stringify(body)), 1_000);
  const write = { topic: engine.topic("t")!, options: writeOptions({ acks }), records, identity: identity ?? null };
  return { body: await produceBatches(producer, reply as unknown as FastifyReply, write), ...Object.fromEntries(head) };
}

test("ranges are in partition order, with the last record's time or the broker's", async () => {
  const outcomes = [
    { ...written(9), logAppendTimeMs: 77 },
    { ...written(5), leader: 3, leaderEpoch: 8 },
  ];
  const offsets = [
    { partition: 0, first_offset: 9, last_offset: 9, timestamp: 77 },
    { partition: 1, first_offset: 5, last_offset: 7, timestamp: 2 },
  ];
  expect(await produce([to(1), to(0), to(1), to(1, { timestamp: 2 })], { outcomes })).toEqual({
    body: { topic: "t", offsets },
    "vitrine-leader": "3",
    "vitrine-leader-epoch": "8",
  });
});

test("a request is a replay only if all its batches are duplicates", async () => {
  const terms = { identity: KEY, outcomes: [DUPLICATE] };
  const replay = await produce(to(0), terms);
  expect(replay).toMatchObject({
    body: { duplicate: true, offsets: [{ timestamp: null }] },
    "idempotent-replayed": "true",
  });
  expect(replay).not.toHaveProperty("status");
  expect(await produce([to(1), to(0)], terms)).not.toHaveProperty("idempotent-replayed");
});

test.each([
  [to(null), partitionOfKey(Buffer.from("a"), 50)],
  [to(null, { key: "k" }), partitionOfKey(Buffer.from("k"), 50)],
  [to(3), 3],
])("an idempotent write of %j has a partition that a retry finds", async (record, partition) => {
  const location = `/v1/topics/t/partitions/${partition}/records/5`;
  expect(await produce(record, { identity: PRODUCER })).toMatchObject({ status: 201, location });
});

test.each<[string, object, Terms, object]>([
  ["an identity with acks=0", to(0), { identity: KEY, acks: "0" }, { status: 422, errors: [{ pointer: "?acks" }] }],
  [
    "one sequence for two partitions",
    [to(0), to(1)],
    { identity: PRODUCER },
    { errors: [{ pointer: "Producer-Seq" }] },
  ],
  ["no partitions", to(null), { partitionCount: 0 }, { kafka_error: "LEADER_NOT_AVAILABLE" }],
  [
    "acks=0 and a known error",
    [TOO_LARGE, to(1)],
    { acks: "0", outcomes: [DUPLICATE, failed("INVALID_RECORD")] },
    { status: 413 },
  ],
  ["a timeout before sending", to(0), { outcomes: [failed("REQUEST_TIMED_OUT")] }, { status: 503 }],
  [
    "an unknown outcome",
    [to(0), to(1)],
    { outcomes: [failed("INVALID_RECORD"), failed("REQUEST_TIMED_OUT", "possible")] },
    { status: 504, side_effects: "possible" },
  ],
  [
    "many invalid records",
    [to(0), ...range(21).map(() => TOO_LARGE)],
    {},
    { records: 22, errors: range(20).map((at) => ({ pointer: `/${at + 1}` })) },
  ],
])("a body with %s fails", async (_, body, terms, problem) => {
  expect(await problemFrom(() => produce(body, terms))).toMatchObject(problem);
});

test("a single invalid record needs no list of errors", async () => {
  expect(await problemFrom(() => produce(TOO_LARGE))).not.toHaveProperty("errors");
});

test.each([
  [{}, { acks: "all", timeoutMs: 30_000, key: null, delayMs: 0, followsKeys: undefined, writerName: "" }],
  [
    { acks: "1", timeout: "121s", delay_ms: 5 },
    { acks: "1", timeoutMs: 120_000, delayMs: 5 },
  ],
  [
    { acks: "-1", timeout: "0s", follow_keys: false },
    { acks: "all", timeoutMs: 1, followsKeys: false },
  ],
])("the query %j sets the options of a write", (query, options) => {
  expect(writeOptions(query)).toMatchObject(options);
});
