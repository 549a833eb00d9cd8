import type { ProduceFrame } from "@vitrine/api";
import { expect, test } from "vitest";
import {
  countingTokens,
  outcomeOf,
  problem,
  reconnect,
  request,
  requests,
  scriptNetwork,
  socket,
  tick,
  URL_A,
} from "../../test/scripted-network.ts";
import { connectRecords } from "../browser.ts";
import { DEFERRED, STATE } from "../client-activity.ts";

scriptNetwork();

const body = '[{"key":"k","value":1}]';
const offsets = [{ partition: 0, first_offset: 4, last_offset: 4 }];
const produced = (id: string, ...results: object[]) =>
  socket().emit({ t: "produced", id, partitions: 1, keyless_partition: 0, results });
const sent = () => (socket().take() as unknown as ProduceFrame[]).map(({ writes }) => writes);

async function open(features = ["produce"]) {
  const client = connectRecords(URL_A, { token: countingTokens() });
  client.onStatus(() => {});
  await tick();
  await socket().welcome({ features, caller: "ann" });
  return { client, write: (fields = {}) => outcomeOf(client.produce("t", { key: "k", value: 1, ...fields })) };
}

test.each([
  { ifMatch: undefined },
  { ifMatch: null },
  { ifMatch: "" },
  { ifMatch: 7 },
  { ifNoneMatch: undefined },
  { ifNoneMatch: "v" },
  { ifMatch: "v", ifNoneMatch: "*" },
])("the invalid condition %o sends nothing (WB11)", async (fields) => {
  const outcome = (await open()).write(fields);
  await tick();
  expect([outcome.error, sent()]).toEqual([expect.any(TypeError), []]);
});

test("a condition among several records is rejected", async () => {
  const records = [{ key: "k", value: 1, ifMatch: "v" }, { value: 1 }];
  const { client } = await open();
  for (const all of [records, records.toReversed()])
    await expect(client.produce("t", all)).rejects.toThrow("2 records");
});

test("conditions share a frame with other calls, and each call has its own result", async () => {
  const { write } = await open();
  const outcomes = [write({ ifMatch: "v1" }), write({ ifNoneMatch: "*" }), write()];
  await tick();
  await produced("p1");
  await tick(12);
  expect(sent()).toEqual([[], [{ body, if_match: "v1" }, { body, if_none_match: "*" }, { body }]]);
  const conflict = problem(412, "conflict", { current_version: "v2" });
  await produced("p2", { offsets, version: "v2" }, { offsets: [], problem: conflict }, { offsets });
  expect(outcomes).toMatchObject([{ value: [{ version: "v2" }] }, { error: conflict }, { value: [{}] }]);
});

test("a conditional write never becomes a plain request, and the next call does (WB11)", async () => {
  const { write } = await open([]);
  const outcome = write({ ifMatch: "v" });
  write({ value: 2 });
  await tick();
  await request().respond("<html>", 404);
  expect([outcome.error, requests.length, request().json]).toMatchObject([{ status: 501 }, 2, [{ value: 2 }]]);
});

test("a write that a store held back is not stored as the next user's (WB10)", async () => {
  const { client, write } = await open();
  await client.renewToken();
  const outcomes = [write(), write({ [DEFERRED]: true })];
  await tick();
  await socket().welcome({ features: ["produce"], caller: "bob" });
  await produced("p1");
  expect([outcomes[1]!.error, sent()]).toMatchObject([{ type: "/problems/user-changed" }, [[], [{ body }]]]);
});

test.each([
  [{ ifMatch: "v" }, 412, "none"],
  [{ ifMatch: "v" }, 503, "possible"],
  [{ ifNoneMatch: "*" }, 412, "possible"],
  [{ ifMatch: "absent" }, 412, "possible"],
])("a resent write with %j that gets %d has the side effects: %s (WB2)", async (fields, status, effects) => {
  const outcome = (await open()).write(fields);
  await tick();
  await produced("p1");
  await reconnect({ features: ["produce"], caller: "ann" });
  await produced("p2", { offsets: [], problem: problem(status) });
  expect(outcome.error).toMatchObject({ side_effects: effects });
});

test("a store's frames have state, and are sent again without it to a server that rejects it (WB12)", async () => {
  const outcome = (await open()).write({ [STATE]: true });
  const rejection = problem(422, "invalid-frame", { detail: "/state is not a field of a produce frame" });
  await tick();
  for (const results of [[], [{ offsets }]]) {
    const [{ state, ...frame }] = socket().take() as unknown as [ProduceFrame];
    await socket().emit({ t: "error", id: frame.id, problem: rejection });
    expect([state, socket().take()]).toEqual([true, [frame]]);
    await produced(String(frame.id), ...results);
  }
  expect(outcome.value).toHaveLength(1);
});
