/** Permanently unreadable partitions produce an error for every reader, never an empty result. */
import { errorCode } from "@vitrine/core";
import { writeAssignment } from "@vitrine/kafka-client/group-member";
import {
  ApiKey,
  type FetchRequest,
  newFetchResponse,
  newFetchResponsePartitionData,
  newFindCoordinatorResponse,
  newHeartbeatResponse,
  newJoinGroupResponse,
  newLeaveGroupResponse,
  newOffsetCommitResponse,
  newOffsetFetchResponse,
  newSyncGroupResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { serve, type Harness } from "./harness.ts";

/** Emulates a coordinator that assigns partitions 0 and 1 to a single member. */
function coordinate({ engine }: Harness, topic: string): void {
  const assignment = writeAssignment([0, 1].map((partition) => ({ topic, partition })));
  const responses = new Map<number, object>([
    [ApiKey.FindCoordinator, newFindCoordinatorResponse({ nodeId: 1 })],
    [ApiKey.JoinGroup, newJoinGroupResponse({ generationId: 1, memberId: "me", leader: "other" })],
    [ApiKey.SyncGroup, newSyncGroupResponse({ assignment })],
    [ApiKey.Heartbeat, newHeartbeatResponse()],
    [ApiKey.OffsetFetch, newOffsetFetchResponse()],
    [ApiKey.OffsetCommit, newOffsetCommitResponse()],
    [ApiKey.LeaveGroup, newLeaveGroupResponse()],
  ]);
  const call = engine.call.bind(engine);
  engine.call = (apiKey, body, options) => {
    const response = responses.get(apiKey);
    return response === undefined
      ? call(apiKey, body, options)
      : Promise.resolve({ ok: true, body: response as never, servedBy: 1 });
  };
}

/** Allows ListOffsets but denies Fetch, as for a user with DESCRIBE but not READ. */
function forbidReading({ engine }: Harness): void {
  const call = engine.call.bind(engine);
  engine.call = (apiKey, body, options) => {
    if (apiKey !== ApiKey.Fetch) return call(apiKey, body, options);
    const responses = (body as FetchRequest).topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition }) =>
        newFetchResponsePartitionData({
          partitionIndex: partition,
          errorCode: errorCode("TOPIC_AUTHORIZATION_FAILED"),
        }),
      ),
    }));
    return Promise.resolve({ ok: true, body: newFetchResponse({ responses }) as never, servedBy: 1 });
  };
}

test("a topic that may not be read is 403 for every reader", async () => {
  const h = await serve();
  h.engine.create("secret", 2);
  coordinate(h, "secret");
  forbidReading(h);
  const forbidden = { status: 403, kafka_error: "TOPIC_AUTHORIZATION_FAILED", retriable: false };
  expect((await h.send("GET", "/topics/secret/records")).json).toMatchObject(forbidden);
  await h.send("POST", "/groups/g/members", { topics: ["secret"], member: "m" });
  expect((await h.send("GET", "/groups/g/members/m/records?wait=60s")).json).toMatchObject(forbidden);
  const base = await h.app.listen({ port: 0, host: "127.0.0.1" });
  const { body } = await fetch(`${base}/topics/secret/records`, { headers: { accept: "text/event-stream" } });
  let text = "";
  for await (const piece of body!.pipeThrough(new TextDecoderStream())) text += piece;
  expect(text).toMatch(/event: error\ndata: .*is not authorized to read secret/);
  await expect(fetch(`${base}/topics/secret/values?follow=1`).then((bare) => bare.text())).rejects.toThrow(TypeError);
});

test("a member gets a damaged batch's error once it has no other records", async () => {
  const h = await serve();
  h.engine.create("torn", 2);
  coordinate(h, "torn");
  for (const [partition, value] of [
    [0, "before"],
    [0, "damaged"],
    [1, "other"],
  ])
    await h.send("POST", `/topics/torn/partitions/${partition}/values`, String(value));
  h.engine.damaged.set("torn-0", 1);
  await h.send("POST", "/groups/g/members", { topics: ["torn"], member: "m", commit: "delivered" });
  const poll = async (wait = "30s") => (await h.send("GET", `/groups/g/members/m/records?wait=${wait}&limit=1`)).json;
  expect(await poll()).toMatchObject({ records: [{ partition: 0 }] });
  expect(await poll()).toMatchObject({ records: [{ partition: 1 }] });
  // The error is reported only after a poll finds no records in the other partitions.
  await expect
    .poll(() => poll("50ms"))
    .toMatchObject({
      kafka_error: "CORRUPT_MESSAGE",
      detail: expect.stringContaining("the batch at offset 1 of torn-0"),
    });
  await h.send("POST", "/topics/torn/partitions/1/values", "more");
  expect(await poll()).toMatchObject({ records: [{ partition: 1, offset: 1 }] });
});
