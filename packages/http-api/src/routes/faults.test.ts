/** Fault rules on a gateway with real brokers. The table says which HTTP requests each kind of rule selects (FI13). */
import type { ActionList, ClusterReply, Fault, FaultBody, FaultList, Problem, TopicDetail } from "@vitrine/api";
import { expect, test } from "vitest";
import { type Gateway, startGateway, WITH_TOKEN } from "../../test/small-gateway.ts";

const ERROR = "NOT_LEADER_OR_FOLLOWER";
const REQUESTS = {
  writeOrders0: ["POST", "/topics/orders/partitions/0/records", { value: 1 }],
  writeOrders1: ["POST", "/topics/orders/partitions/1/values", { value: 1 }],
  writeUsers: ["POST", "/topics/users/records", { value: 1 }],
  readOrders0: ["GET", "/topics/orders/records?partitions=0"],
  readOneOfOrders0: ["GET", "/topics/orders/partitions/0/records/0"],
  readOrders1: ["GET", "/topics/orders/partitions/1/records/0"],
  readUsers: ["GET", "/topics/users/records"],
  commitAudit: ["PUT", "/groups/audit/offsets", { users: { 0: 1 } }],
  commitBilling: ["PUT", "/groups/billing/offsets", { users: { 0: 1 } }],
  leaveBilling: ["DELETE", "/groups/billing/members/ann"],
  receiveMail: ["POST", "/queues/mail/receive"],
  acceptMail: ["POST", "/queues/mail/jobs/receipt/accept"],
  describeUsers: ["GET", "/topics/users"],
} satisfies Record<string, Parameters<Gateway["send"]>>;

const SELECTIONS: readonly [FaultBody, (keyof typeof REQUESTS)[]][] = [
  [{ request: "Produce", topic: "orders" }, ["writeOrders0", "writeOrders1"]],
  [{ request: "Fetch", topic: "orders", partition: 1 }, ["readOrders1"]],
  [{ request: "Fetch", topic: "users" }, ["readUsers"]],
  [{ request: "OffsetCommit", group: "billing" }, ["commitBilling"]],
  [{ group: "billing" }, ["commitBilling", "leaveBilling"]],
  [{ request: "ShareFetch", group: "mail" }, ["receiveMail"]],
  [{ request: "ShareAcknowledge", group: "mail" }, ["acceptMail"]],
];

async function start() {
  const gateway = await startGateway();
  await gateway.createTopic("orders", [1, 2]);
  await gateway.createTopic("users", [3]);
  const add = (rule: FaultBody) => gateway.call<Fault>("POST", "/faults", rule, WITH_TOKEN);
  return { ...gateway, add };
}

test("a rule counts the requests that it selects, and no others", async () => {
  const { add, call, get, send } = await start();
  for (const [rule, expected] of SELECTIONS) {
    const { id } = await add({ ...rule, via: "http", count_only: true });
    const selected: string[] = [];
    for (const [name, request] of Object.entries<Parameters<Gateway["send"]>>(REQUESTS)) {
      await send(...request);
      if ((await get<Fault>(`/faults/${id}`)).hits > selected.length) selected.push(name);
    }
    expect(selected, JSON.stringify(rule)).toEqual(expected);
    await call("DELETE", `/faults/${id}`, undefined, WITH_TOKEN);
  }
});

test("a failed write is stored only if the rule applies it, and a caller can opt out", async () => {
  const { add, get, send, status } = await start();
  const write = async (topic: string, query = "") =>
    (await send<Problem>("POST", `/topics/${topic}/partitions/0/records${query}`, { value: 1 })).json;
  const end = async (topic: string) => (await get<TopicDetail>(`/topics/${topic}`)).partitions[0]!.high_watermark;
  const rejecting = await add({ request: "Produce", topic: "orders", error: ERROR });
  const applying = await add({ request: "Produce", topic: "users", error: ERROR, applied: true, times: 1 });
  expect(await write("orders")).toMatchObject({ fault_rule: rejecting.id, side_effects: "none" });
  expect(await write("users")).toMatchObject({ fault_rule: applying.id, side_effects: "possible" });
  expect([await end("orders"), await end("users")]).toEqual([1, 3 + 1]);
  expect(await write("orders", "?faults=off")).not.toHaveProperty("fault_rule");
  expect(await write("users")).not.toHaveProperty("fault_rule");

  const delaying = await add({ request: "Fetch", topic: "users", delay_ms: 700 });
  const startMs = Date.now();
  const [waited] = await Promise.all([get<Fault>(`/faults/${delaying.id}?wait=5s`), get("/topics/users/records")]);
  expect(Date.now() - startMs).toBeGreaterThanOrEqual(700);
  expect(waited).toMatchObject({ id: delaying.id, hits: 1, last_hits: [{ request: "Fetch", topic: "users" }] });
  expect((await get<ClusterReply>("/cluster")).fault_rules).toBe(2);
  expect(await status("DELETE", "/faults")).toBe(401);
  expect(await status("DELETE", `/faults/${rejecting.id}`, undefined, WITH_TOKEN)).toBe(200);
  expect(await status("GET", `/faults/${rejecting.id}`)).toBe(404);
  expect((await get<FaultList>("/faults")).faults.map(({ id }) => id)).toEqual([applying.id, delaying.id]);
  expect(await status("DELETE", "/faults", undefined, WITH_TOKEN)).toBe(200);
  // The exhausted rule had already ended, so its removal is not audited.
  const { data } = await get<ActionList>("/actions?action=alter-fault-rules&limit=2");
  expect(data.map(({ changes }) => changes)).toMatchObject(
    [delaying, rejecting].map(({ id, description }) => [{ name: String(id), before: description, after: null }]),
  );
});
