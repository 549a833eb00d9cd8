import { WS_LIMITS } from "@vitrine/api";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { holdCalls } from "../../../test/engine-calls.ts";
import { append } from "../../../test/log-records.ts";
import { memorySession, recordsOf, typesOf } from "../../../test/session-client.ts";
import { advance } from "../../../test/stopped-clock.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";
import { keyIdsOf } from "../../access/key-limit.ts";
import type { SessionHost } from "./session.ts";

const SUB = { t: "sub", id: 1, topics: [TOPIC], from: "earliest" };

test.each([
  [{}, "1:3", ["1:2"]],
  [{ isolation: "uncommitted" }, "1:4", ["1:2", "1:3"]],
])(
  "with %j, subbed has the bounds of the selected partitions, for a first and a second reader",
  async (terms, end, records) => {
    const { client, engine } = memorySession(2);
    append(engine, 3, 1);
    engine.write(1, [null], true);
    engine.log(1).start = 1;
    const topic_ids = { [TOPIC]: engine.topic(TOPIC)!.topicId };
    for (const id of [1, 2]) {
      const frames = await client.send({ ...SUB, ...terms, id, partitions: [1], from: "1:2" });
      expect(frames[0]).toEqual({ t: "subbed", id, start: "1:2", end, log_start: "1:1", topic_ids });
      expect(recordsOf(frames)).toEqual(records);
    }
  },
);

test("bounds that a leader does not report are left out", async () => {
  const { client, engine } = memorySession();
  engine.setLeader(TOPIC, 0, -1);
  client.session.receive([{ ...SUB, from: "0:0" }]);
  await advance(1_000);
  expect(client.take()[0]).toMatchObject({ t: "subbed", end: "", log_start: "" });
});

test("subbed identifies a token's keys, unless the filter names one", async () => {
  const { connect, host } = memorySession();
  const keyLimit = { keys: ["a", "b"], prefixes: [] };
  const recordLimit = { grants: [{ topics: [TOPIC], operations: ["READ"], keyLimit }] };
  const client = connect({ context: { ...host.context, recordLimit } as unknown as SessionHost["context"] });
  expect((await client.send(SUB))[0]!["key_ids"]).toEqual({ [TOPIC]: keyIdsOf(keyLimit) });
  expect((await client.send({ ...SUB, id: 2, filter: { key: "a" } }))[0]).not.toHaveProperty("key_ids");
});

test("the partition limit applies to all topics together", async () => {
  const { client, engine, tails } = memorySession();
  engine.create("wide", WS_LIMITS.partitions);
  expect(await client.send({ ...SUB, topics: [TOPIC, "wide"] })).toMatchObject([
    { t: "error", problem: { status: 422 } },
  ]);
  expect(tails.privateReaders).toBe(0);
  expect(typesOf(await client.send({ ...SUB, topics: ["wide"] }, { t: "pause", id: 1 }))).toEqual(["subbed"]);
});

test("a seek or an unsub applies to a subscription that is still opening", async () => {
  const { client, engine, tails } = memorySession();
  append(engine, 3);
  expect([await client.send(SUB, { t: "unsub", id: 1 }), tails.privateReaders]).toEqual([[], 0]);
  const frames = await client.send(SUB, { t: "seek", id: 1, from: "0:2", gen: 1 });
  expect(frames).toMatchObject([{ t: "subbed" }, { r: [{ o: 2 }], gen: 1 }, { t: "caught_up" }]);
});

test("the last records are those that match a header, and an unsub ends the search (TL17)", async () => {
  const { client, engine } = memorySession();
  append(engine, [{ headers: { a: "b" } }, { headers: { a: "b" } }, {}]);
  const sub = { ...SUB, from: "-1", filter: { header: { name: "a", value: "b" } } };
  const release = holdCalls(engine, ApiKey.ListOffsets);
  await client.send(sub);
  await client.send({ t: "unsub", id: 1 });
  release();
  expect([await client.received(), engine.count(ApiKey.Fetch)]).toEqual([[], 0]);
  expect(recordsOf(await client.send(sub))).toEqual(["0:1"]);
});
