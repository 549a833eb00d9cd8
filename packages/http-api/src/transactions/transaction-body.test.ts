import { expect, test } from "vitest";
import { ProblemError } from "@vitrine/operations";
import { parseTransactionBody } from "./transaction-body.ts";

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
])("members %j are rejected with a JSON Pointer", (members, pointer) => {
  let rejection: unknown;
  try {
    parse({ offsets, members });
  } catch (error) {
    rejection = error;
  }
  expect(rejection).toBeInstanceOf(ProblemError);
  expect(rejection).toMatchObject({ problem: { status: 422, errors: [{ pointer }] } });
});
