import { expect, test } from "vitest";
import { problemFrom } from "../../../test/write-fixtures.ts";
import { offsetsByGroup, parseTransactionBody } from "./transaction-body.ts";

const offsets = { billing: { orders: { 0: 42 } } };
const parse = (body: unknown) => parseTransactionBody(Buffer.from(JSON.stringify(body)), 0);

test("a member is identified by its name, or by its id and generation", () => {
  expect(parse({ offsets }).members.size).toBe(0);
  expect(parse({ offsets, members: { billing: "m1" } }).members.get("billing")).toBe("m1");
  const identity = { member_id: "m1-7f", generation: 7 };
  expect(parse({ offsets, members: { billing: identity } }).members.get("billing")).toEqual({
    member: "m1-7f",
    memberId: "m1-7f",
    generation: 7,
    instanceId: null,
  });
});

test.each([
  [{ shipping: "m1" }, "/members/shipping"],
  [{ billing: "" }, "/members/billing"],
  [{ billing: { member_id: "m1" } }, "/members/billing"],
  [{ billing: { member_id: "m1", generation: 7, epoch: 7 } }, "/members/billing"],
  [{ billing: { member_id: "m1", generation: -1 } }, "/members/billing/generation"],
  [{ billing: { member_id: "m1", generation: 7, instance_id: 7 } }, "/members/billing/instance_id"],
  [["m1"], "/members"],
  [{ billing: null }, "/members/billing"],
  [{ billing: { member_id: "", generation: 7 } }, "/members/billing"],
  [{ billing: { member_id: 1, generation: 7 } }, "/members/billing"],
  [{ billing: { member_id: "m1", generation: 2 ** 31 } }, "/members/billing/generation"],
])("members %j are rejected with a JSON Pointer", async (members, pointer) => {
  expect(await problemFrom(() => parse({ offsets, members }))).toMatchObject({ status: 422, errors: [{ pointer }] });
});

test.each([0, 2 ** 31 - 1])("a static member of generation %i commits for one of several groups", (generation) => {
  const all = { ...offsets, audit: { orders: { 0: 0, 999_999_999: 1 } } };
  const body = parse({ offsets: all, members: { audit: { member_id: "m", generation, instance_id: "i" } } });
  expect(body.members.get("audit")).toMatchObject({ generation, instanceId: "i" });
  expect([body.records, offsetsByGroup(body.offsets)]).toEqual([[], all]);
});

test("records need no offsets", () => {
  const records = ["a", "b"].map((topic) => ({ topic, value: 1 }));
  expect(parse({ records })).toMatchObject({ records: [{ topic: "a" }, { pointer: "/records/1" }], offsets: [] });
});

test.each<[unknown, string]>([
  [[], ""],
  [{ records: [], offsets: {} }, ""],
  [{ offsets, ["x".repeat(101)]: 1 }, `/${"x".repeat(100)}`],
  [{ records: {} }, "/records"],
  [{ records: [{ value: 1 }] }, "/records/0"],
  [{ records: [{ value: 1, topic: 7 }] }, "/records/0/topic"],
  [{ offsets: null }, "/offsets"],
  [{ offsets: { g: 7 } }, "/offsets/g"],
  [{ offsets: { g: { t: [7] } } }, "/offsets/g/t"],
  [{ offsets: { g: { t: { "-1": 7 } } } }, "/offsets/g/t/-1"],
  [{ offsets: { g: { t: { "1a": 7 } } } }, "/offsets/g/t/1a"],
  ...["7", -1, 0.5, 2 ** 53].map((at): [unknown, string] => [{ offsets: { g: { t: { 0: at } } } }, "/offsets/g/t/0"]),
])("the body %j is rejected with a JSON Pointer", async (body, pointer) => {
  expect(await problemFrom(() => parse(body))).toMatchObject({ status: 422, errors: [{ pointer }] });
});

test("a repeated field is rejected, so that none of its records are dropped", async () => {
  const records = '"records":[{"topic":"a","value":1}]';
  const problem = await problemFrom(() => parseTransactionBody(Buffer.from(`{${records},${records}}`), 0));
  expect(problem).toMatchObject({ status: 422, errors: [{ pointer: "/records" }] });
});
