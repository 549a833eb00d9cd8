/** Who may commit a group's offsets in `POST /transactions:run`, on real brokers. */
import type { Problem, ReadReply } from "@vitrine/api";
import { expect, test } from "vitest";
import { startGateway } from "../../test/small-gateway.ts";

test("offsets without a member are committed only while their group has none", async () => {
  const { call, createTopic, get, send } = await startGateway();
  await createTopic("orders", [5, 7]);
  await createTopic("invoices", [0]);
  const offsetsOf = async (group: string) =>
    (await get<{ offsets: object }>(`/groups/${group}/offsets?stable=1`)).offsets;
  const run = (offset: number, members = {}) => {
    const offsets = { audit: { orders: { 0: offset } }, billing: { orders: { 1: offset } } };
    const records = [{ topic: "invoices", value: offset }];
    return send<Problem>("POST", "/transactions:run", { records, offsets, members });
  };
  expect((await run(1)).status).toBe(200);

  await call("POST", "/groups/billing/members?wait=30s", { topics: ["orders"], member: "m1" });
  const rejected = await run(2);
  expect(rejected).toMatchObject({ status: 409, json: { group: "billing", side_effects: "none" } });
  expect([await offsetsOf("audit"), await offsetsOf("billing")]).toEqual([{ orders: { 0: 1 } }, { orders: { 1: 1 } }]);

  await call("GET", "/groups/billing/members/m1/records?wait=5s");
  const advised = JSON.parse(/\{.*\}/.exec(rejected.json.hint!)![0]) as object;
  expect((await run(3, advised)).status).toBe(200);

  await call("DELETE", "/groups/billing/members/m1");
  expect((await run(4)).status).toBe(200);
  expect([await offsetsOf("audit"), await offsetsOf("billing")]).toEqual([{ orders: { 0: 4 } }, { orders: { 1: 4 } }]);
  expect((await get<ReadReply>("/topics/invoices/records")).records.map(({ value }) => value)).toEqual([1, 3, 4]);
});
