import { errorCode } from "@vitrine/core";
import { Admin } from "@vitrine/kafka-client";
import { ApiKey, type EndTxnResponse, type ProduceRequest } from "@vitrine/protocol/types";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  decodeTransferred,
  encodeForTransfer,
  EVERY_PARTITION,
  type RawRecord,
} from "../src/thread/record-transfer.ts";
import { SourceWriter, type SourceWriterOptions } from "../src/worker/source-writer.ts";
import { withCall } from "./new-leader.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

let cluster: OneBroker;
beforeAll(async () => {
  cluster = await startBroker();
});
afterAll(() => cluster.stop());

function newWriter(options: Partial<SourceWriterOptions> = {}): SourceWriter {
  const { engine } = cluster;
  return new SourceWriter({
    engine,
    signal: new AbortController().signal,
    compression: "none",
    topicOf: (name) => new Admin(engine).ensureTopic({ name, partitions: 3, replicationFactor: 1, configs: {} }),
    onRetry: () => undefined,
    onSkip: null,
    ...options,
  });
}

function recordFor(topic: string, partition: number | null = null): RawRecord {
  return { topic, partition, offset: -1, timestampMs: -1, key: null, value: Buffer.from("1"), headers: [] };
}

test("records without a key go to one partition per write, in turn", async () => {
  const writer = newWriter();
  const records = [recordFor("turns"), recordFor("turns")];
  for (const partition of [0, 1, 2, 0, 1, 2])
    expect([...(await writer.write(records)).partitions]).toEqual([partition, partition]);
});

test("a record for every partition is written to each, in its place among the others", async () => {
  const records = [0, EVERY_PARTITION, 0, 1, 2].map((partition) => recordFor("everywhere", partition));
  const { offsets } = await newWriter().write(decodeTransferred(encodeForTransfer(records)));
  expect([offsets[0], ...offsets.slice(2)]).toEqual([0, 2, 1, 1]);
});

test("a record for every partition is never skipped", async () => {
  const configs = { "cleanup.policy": "compact" };
  const writer = newWriter({
    topicOf: (name) => new Admin(cluster.engine).ensureTopic({ name, partitions: 2, replicationFactor: 1, configs }),
    onSkip: () => undefined,
  });
  expect([...(await writer.write([recordFor("compacted")])).offsets]).toEqual([-1]);
  await expect(writer.write([recordFor("compacted", EVERY_PARTITION)])).rejects.toThrow("a truncate cannot be written");
});

test("only the affected records are resent if a leader loses the producer's state after a lost response", async () => {
  const { engine } = cluster;
  let requests = 0;
  const forgetful = withCall(engine, async (apiKey, body, options) => {
    if (apiKey !== ApiKey.Produce || ++requests > 2) return engine.call(apiKey, body, options);
    if (requests === 1) return { ok: false, reason: "disconnected" };
    const { name, topicId } = (body as ProduceRequest).topicData[0]!;
    const row = { errorMessage: null, recordErrors: [], logAppendTimeMs: -1 };
    const partitionResponses = [
      { ...row, index: 0, errorCode: errorCode("UNKNOWN_PRODUCER_ID"), baseOffset: -1 },
      { ...row, index: 1, errorCode: 0, baseOffset: 40 },
    ];
    return { ok: true, servedBy: 1, body: { responses: [{ name, topicId, partitionResponses }] } };
  });
  const { offsets } = await newWriter({ engine: forgetful }).write([0, 1, 0].map((at) => recordFor("forgotten", at)));
  expect([...offsets]).toEqual([0, 40, 1]);
});

test("PR17 with transaction version 1, a repeated EndTxn is followed by a new epoch", async () => {
  const { engine } = cluster;
  const sent: number[] = [];
  let isDelayed = false;
  const delaying = withCall(engine, async (apiKey, body, options) => {
    if (apiKey === ApiKey.EndTxn || apiKey === ApiKey.InitProducerId) sent.push(apiKey);
    if (apiKey !== ApiKey.EndTxn) return engine.call(apiKey, body, options);
    if (!isDelayed) {
      isDelayed = true;
      // This request could still reach the coordinator during the next transaction.
      return { ok: false, reason: "timeout" };
    }
    const result = await engine.call<EndTxnResponse>(apiKey, body, options);
    return result.ok ? { ...result, body: { ...result.body, producerId: -1, producerEpoch: -1 } } : result;
  });
  await newWriter({ engine: delaying, transactionalId: "delayed" }).write([recordFor("delayed")]);
  const runs = sent.filter((apiKey, at) => apiKey !== sent[at - 1]);
  expect(runs).toEqual([ApiKey.InitProducerId, ApiKey.EndTxn, ApiKey.InitProducerId]);
});
