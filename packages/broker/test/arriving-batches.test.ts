/**
 * The observable effects of validating compressed batches outside the turn, which takes one millisecond in these tests.
 */
import { errorFromCode, ZERO_UUID } from "@vitrine/core";
import { buildBatch, COMPRESSIONS, readRecords, type BatchOptions, type Compression } from "@vitrine/protocol";
import { ATTRIBUTE, splitBatches } from "@vitrine/protocol/batch";
import {
  ApiKey,
  newDeleteTopicsRequest,
  newIncrementalAlterConfigsRequest,
  newIncrementalAlterConfigsRequestAlterConfigsResource,
  newProduceRequest,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { beforeEach, describe, expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const NOW_MS = 1_700_000_000_000;
let cluster: SmallCluster;
let client: TestClient;
beforeEach(() => {
  cluster = new SmallCluster();
  client = new TestClient(cluster);
  client.createTopic("t");
});

type Produced = ResponseOf<typeof ApiKey.Produce>;

function batch(value: string, compression: Compression, options: BatchOptions = {}): Uint8Array {
  const record = { key: Buffer.from("k"), value: Buffer.from(value), timestampMs: NOW_MS };
  return buildBatch([record], { ...options, compression });
}

/** Sends a request without waiting. Consecutive calls arrive in the same turn. */
function send(batches: readonly (readonly [partition: number, batch: Uint8Array])[], acks = 1) {
  const partitionData = batches.map(([index, records]) => ({ index, records }));
  const request = newProduceRequest({
    acks,
    timeoutMs: 2_000,
    topicData: [{ name: "t", topicId: ZERO_UUID, partitionData }],
  });
  return cluster.send<Produced>(client.leaderOf("t"), ApiKey.Produce, request, 9);
}

function outcome({ body }: { readonly body: Produced | "close" | null }, at = 0) {
  if (body === null || body === "close") return body;
  const { errorCode, baseOffset } = body.responses[0]!.partitionResponses[at]!;
  return { error: errorFromCode(errorCode).name, offset: baseOffset };
}

const untilAll = (responses: readonly { readonly done: boolean }[]) =>
  cluster.until(() => responses.every(({ done }) => done), "every response");

function alter(name: string, value: string): void {
  const resource = newIncrementalAlterConfigsRequestAlterConfigsResource({
    resourceType: 2,
    resourceName: "t",
    configs: [{ name, configOperation: 0, value }],
  });
  client.call(1, ApiKey.IncrementalAlterConfigs, 1, newIncrementalAlterConfigsRequest({ resources: [resource] }));
}

describe("B64 order", () => {
  test("B64 a batch under validation is not overtaken in its partition, whatever the codec, acks or connection", () => {
    const responses = [
      send([[0, batch("a", "gzip")]]),
      send([[0, batch("b", "none")]], 0),
      send([[0, batch("c", "zstd")]], -1),
      send([[0, batch("d", "none")]]),
    ];
    untilAll(responses);
    expect(client.values("t")).toEqual(["a", "b", "c", "d"]);
    expect(responses.map((response) => outcome(response))).toEqual([
      { error: "NONE", offset: 0 },
      null,
      { error: "NONE", offset: 2 },
      { error: "NONE", offset: 3 },
    ]);
    expect(responses.map(({ count }) => count)).toEqual([1, 1, 1, 1]);
  });

  test("B64 other partitions do not wait, and a request completes when all its batches have", () => {
    const to = client.leaderOf("t");
    client.createTopic("t2", { replicas: [to] });
    const both = send([
      [0, batch("slow", "gzip")],
      [7, batch("nowhere", "none")],
    ]);
    const other = client.produce("t2", batch("elsewhere", "none"), { acks: 1 });
    expect([other.offset, both.done, client.logOf("t").logEndOffset]).toEqual([0, false, 0]);
    untilAll([both]);
    expect([outcome(both), outcome(both, 1)]).toEqual([
      { error: "NONE", offset: 0 },
      { error: "UNKNOWN_TOPIC_OR_PARTITION", offset: -1 },
    ]);
  });

  test("B64 an idempotent batch that is retried during its validation is written once", () => {
    const options = { producerId: 7, producerEpoch: 0, baseSequence: 0 };
    const responses = [
      send([[0, batch("once", "lz4", options)]], -1),
      send([[0, batch("once", "lz4", options)]], -1),
      send([[0, batch("next", "none", { ...options, baseSequence: 1 })]], -1),
    ];
    untilAll(responses);
    expect(responses.map((response) => outcome(response))).toEqual(
      [0, 0, 1].map((offset) => ({ error: "NONE", offset })),
    );
    expect(client.values("t")).toEqual(["once", "next"]);
  });

  test("B64 a rejected batch does not block the next one", () => {
    const broken = batch("x", "gzip");
    const responses = [send([[0, broken.subarray(0, broken.length - 1)]]), send([[0, batch("next", "none")]])];
    untilAll(responses);
    expect(responses.map((response) => outcome(response))).toEqual([
      { error: "INVALID_RECORD", offset: -1 },
      { error: "NONE", offset: 0 },
    ]);
  });
});

describe("B65 changes during validation", () => {
  /** Returns the result of a batch during whose validation `change` runs. */
  function meanwhile(change: () => void, records = batch("late", "gzip"), acks = -1) {
    cluster.checkMs = 3_000;
    const late = send([[0, records]], acks);
    cluster.pass(1);
    cluster.checkMs = 1;
    change();
    expect(late.done).toBe(false);
    untilAll([late]);
    return outcome(late);
  }

  test("B65 a leader change returns NOT_LEADER_OR_FOLLOWER and appends nothing", () => {
    const before = client.leaderOf("t");
    const response = meanwhile(() => {
      cluster.broker(before).stop(1_000, () => {});
      cluster.until(() => client.leaderOf("t") !== before, "another leader");
    });
    expect(response).toEqual({ error: "NOT_LEADER_OR_FOLLOWER", offset: -1 });
    expect(client.produce("t", batch("next", "none")).offset).toBe(0);
  });

  test("B65 a recreated topic does not receive the batch", () => {
    const response = meanwhile(() => {
      client.call(1, ApiKey.DeleteTopics, 5, newDeleteTopicsRequest({ topicNames: ["t"], timeoutMs: 1_000 }));
      cluster.until(() => client.leaderOf("t") < 0, "the topic to be gone");
      client.createTopic("t");
    });
    expect(response).toEqual({ error: "UNKNOWN_TOPIC_OR_PARTITION", offset: -1 });
    expect(client.values("t")).toEqual([]);
  });

  test("B65 changed topic settings apply", () => {
    const keyless = buildBatch([{ key: null, value: Buffer.from("x"), timestampMs: NOW_MS }], { compression: "gzip" });
    expect(meanwhile(() => alter("cleanup.policy", "compact"), keyless)).toMatchObject({ error: "INVALID_RECORD" });
    alter("cleanup.policy", "delete");
    expect(meanwhile(() => alter("compression.type", "zstd"), keyless)).toEqual({ error: "NONE", offset: 0 });
    const { bytes, meta } = splitBatches(client.fetch("t").records!).batches[0]!;
    expect(meta.attributes & ATTRIBUTE.compressionMask).toBe(COMPRESSIONS.indexOf("zstd"));
    expect(readRecords(bytes)).toHaveLength(1);
  });

  test("B65 an acks=0 batch closes its connection after a leader change", () => {
    const before = client.leaderOf("t");
    const stop = () => {
      cluster.broker(before).stop(1_000, () => {});
      cluster.until(() => client.leaderOf("t") !== before, "another leader");
    };
    expect(meanwhile(stop, batch("late", "gzip"), 0)).toBe("close");
  });
});

test("B66 LogAppendTime timestamps follow log order, however long validation takes", () => {
  alter("message.timestamp.type", "LogAppendTime");
  const responses = (["gzip", "none", "zstd", "none"] as const).map((codec) => {
    cluster.pass(1);
    cluster.checkMs = codec === "gzip" ? 50 : 1;
    return send([[0, batch(codec, codec)]], -1);
  });
  untilAll(responses);
  const times = splitBatches(client.fetch("t").records!).batches.map(({ meta }) => meta.maxTimestampMs);
  expect(times).toHaveLength(4);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
});

test("B67 the broker reports overload at 64 MiB of waiting batches, until they are appended", () => {
  const broker = cluster.broker(client.leaderOf("t"));
  cluster.checkMs = 100;
  const first = send([[0, batch("first", "gzip")]]);
  const large = buildBatch([{ key: null, value: new Uint8Array(1_048_500), timestampMs: NOW_MS }]);
  const responses = Array.from({ length: 65 }, () => send([[0, new Uint8Array(large)]]));
  cluster.pass(50);
  expect([first.done, broker.isOverloaded]).toEqual([false, true]);
  untilAll([first, ...responses]);
  expect(responses.map((response) => outcome(response))).toEqual(
    responses.map((_, at) => ({ error: "NONE", offset: at + 1 })),
  );
  expect(broker.isOverloaded).toBe(false);
});
