/**
 * On an Apache Kafka cluster with ACLs, a denied operation is reported as an authorization error, not as a missing
 * resource or a failure.
 */
import { errorCode } from "@vitrine/core";
import {
  ApiKey,
  newCreateTopicsResponse,
  newCreateTopicsResponseCreatableTopicResult,
  newListPartitionReassignmentsResponse,
  newMetadataResponse,
  newMetadataResponseMetadataResponseTopic,
  newProduceResponse,
  newProduceResponsePartitionProduceResponse,
  type ProduceRequest,
} from "@vitrine/protocol/types";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { expect, test } from "vitest";
import { type Harness, serve } from "./harness.ts";
import { ViewEngine } from "@vitrine/monitoring/testing";
import { ATTACHED } from "../../kafka-client/test/fake-engine.ts";

const FORBIDDEN = errorCode("TOPIC_AUTHORIZATION_FAILED");
const hint = expect.stringMatching(/--command-config.*kafka-acls\.sh --add/);
const ofTopic = { status: 403, kafka_error: "TOPIC_AUTHORIZATION_FAILED", side_effects: "none", hint };

/** A cluster that returns Kafka's authorization errors for some requests. */
async function attached(responses: readonly (readonly [apiKey: number, body: object])[]): Promise<Harness> {
  const harness = await serve();
  const { engine } = harness;
  const call = engine.call.bind(engine);
  const given = new Map(responses);
  engine.call = (apiKey, body, options) => {
    const response = given.get(apiKey);
    return response === undefined
      ? call(apiKey, body, options)
      : Promise.resolve({ ok: true, body: response as never, servedBy: 1 });
  };
  return { ...harness, engine: Object.assign(engine, ATTACHED) };
}

const metadataOf = (error: number) =>
  [
    ApiKey.Metadata,
    newMetadataResponse({ topics: [newMetadataResponseMetadataResponseTopic({ name: "green", errorCode: error })] }),
  ] as const;

test("an unauthorized topic gets 403 on every route, and a missing one still gets 404", async () => {
  const h = await attached([metadataOf(FORBIDDEN)]);
  h.engine.create("greed", 1);
  const detail = "this server's Kafka user is not authorized to describe topic green, which may or may not exist";
  for (const [method, url, body] of [
    ["GET", "/topics/green", undefined],
    ["GET", "/topics/green/records", undefined],
    ["GET", "/topics/green/config", undefined],
    ["POST", "/topics/green/values", "hello"],
  ] as const)
    expect((await h.send(method, url, body)).json, `${method} ${url}`).toMatchObject({ ...ofTopic, detail });
  const other = await attached([metadataOf(errorCode("UNKNOWN_TOPIC_OR_PARTITION"))]);
  expect((await other.send("GET", "/topics/green")).json).toMatchObject({ status: 404 });
});

test("a tail does not report a topic that became unauthorized as deleted", async () => {
  const h = await attached([metadataOf(FORBIDDEN)]);
  h.engine.create("green", 1);
  const base = await h.app.listen({ port: 0, host: "127.0.0.1" });
  const { body } = await fetch(`${base}/topics/green/records`, { headers: { accept: "text/event-stream" } });
  let text = "";
  for await (const piece of body!.pipeThrough(new TextDecoderStream())) {
    if (h.engine.byName.delete("green")) h.engine.changed();
    text += piece;
  }
  expect(text).toMatch(/event: error\ndata: .*"status":403,.*not authorized to describe topic green/);
});

test("losing and regaining access to a topic causes no deletion or creation events", () => {
  const engine = new ViewEngine();
  engine.create("green", 1);
  engine.create("blue", 1);
  const green = engine.topic("green")!.topicId;
  const topics = engine.topics.bind(engine);
  let isHidden = false;
  Object.assign(engine, {
    cache: { wasHidden: (topicId: string) => topicId === green },
    topics: () => [...topics()].filter(({ name }) => !isHidden || name !== "green"),
  });
  const live = new LiveCluster({ engine, version: "t", run: "r" });
  live.applyMetadata();
  const { end } = live.events;
  for (isHidden of [true, false]) live.applyMetadata();
  expect(live.tables.get("partitions", "green/0")).toBeDefined();
  expect(live.events.end).toBe(end);
  engine.delete("blue");
  live.applyMetadata();
  expect(live.events.end).toBe(end + 1);
});

test("errors omit the internal details in Kafka's messages", async () => {
  const errorMessage =
    "Request Request(processor=2, connectionId=127.0.0.1:1-127.0.0.1:2-0) needs DESCRIBE permission.";
  const rejection = { errorCode: errorCode("CLUSTER_AUTHORIZATION_FAILED"), errorMessage };
  const h = await attached([[ApiKey.ListPartitionReassignments, newListPartitionReassignmentsResponse(rejection)]]);
  expect((await h.send("GET", "/reassignments")).json).toMatchObject({
    status: 403,
    detail: "reassignments cannot be listed: You are not authorized to perform this operation on the cluster.",
    hint,
  });
});

test("a denied topic creation is distinguished from a denied write", async () => {
  const topics = [
    newCreateTopicsResponseCreatableTopicResult({
      name: "green",
      errorCode: FORBIDDEN,
      errorMessage: "Authorization failed.",
    }),
  ];
  const h = await attached([
    metadataOf(errorCode("UNKNOWN_TOPIC_OR_PARTITION")),
    [ApiKey.CreateTopics, newCreateTopicsResponse({ topics })],
  ]);
  expect((await h.send("POST", "/topics/green/values", "hello")).json).toMatchObject({
    ...ofTopic,
    detail:
      "green does not exist and cannot be created: You are not authorized to perform this operation on the topic.",
  });
  h.engine.create("read-only", 1);
  const call = h.engine.call.bind(h.engine);
  h.engine.call = (apiKey, body, options) => {
    if (apiKey !== ApiKey.Produce) return call(apiKey, body, options);
    const responses = (body as ProduceRequest).topicData.map(({ name, topicId }) => ({
      name,
      topicId,
      partitionResponses: [newProduceResponsePartitionProduceResponse({ index: 0, errorCode: FORBIDDEN })],
    }));
    return Promise.resolve({ ok: true, body: newProduceResponse({ responses }) as never, servedBy: 1 });
  };
  expect((await h.send("POST", "/topics/read-only/values", "hello")).json).toMatchObject({
    ...ofTopic,
    detail: "this server's Kafka user is not authorized to write to read-only",
  });
});

test("an authentication failure is reported as the cause, instead of a lost quorum", async () => {
  const h = await attached([]);
  h.engine.create("orders", 1);
  h.engine.setLeader("orders", 0, -1);
  const reason = "no broker answers at kafka:9092: kafka:9092 does not believe who we are";
  Object.assign(h.engine, { outage: () => ({ sinceMs: 1, reason }) });
  expect((await h.send("POST", "/topics/orders/values?timeout=1s", "hello")).json).toMatchObject({
    status: 503,
    detail: `nothing was written within 1000 ms: ${reason}`,
  });
  expect((await h.send("GET", "/readyz?verbose=1")).text).toContain(`brokers are active; ${reason}\n`);
});
