/** What a leader accepts in the tags of queue requests (SH40), and when it waits for a group's configs (SH54). */
import {
  jsonTag,
  QUEUE_LIMITS,
  QUEUE_TAG,
  queueDescribeOf,
  queueFetchOf,
  type SettleAction,
  settlementsOf,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { AdminClient } from "../../test/admin-client.ts";
import { SmallCluster } from "../../test/small-cluster.ts";
import { configFence, isBehindFence } from "./config-fence.ts";

const { lockMinMs, lockMaxMs, delayMaxMs, reasonLengthMax, workerLengthMax, recordsMax } = QUEUE_LIMITS;
const tagged = (json: unknown) => ({ unknownTags: [jsonTag(QUEUE_TAG, json)] });
const RECEIPT = { offset: 11, leaseId: "lease", deliveryCount: 2, stateEpoch: 5 };

test("a value at its limit is returned unchanged, and one beyond it is rejected", () => {
  const reason = "r".repeat(reasonLengthMax);
  const actions: SettleAction[] = [
    ...(["accept", "reopen", "run_now", "return"] as const).map((type) => ({ type })),
    { type: "gap" },
    { type: "extend", lockMs: null, isConfirmation: true },
    { type: "release", delayMs: delayMaxMs, reason },
    { type: "release", delayMs: null, reason: null },
    { type: "reject", reason },
    ...[lockMinMs, lockMaxMs, null].map((lockMs) => ({ type: "extend", lockMs }) as const),
  ];
  const valid = actions.map((action) => ({ ...RECEIPT, action }));
  expect(settlementsOf(tagged(valid), valid.length)).toEqual(valid);
  expect(settlementsOf(tagged(valid), valid.length - 1)).toBeTypeOf("string");
  for (const change of [
    { offset: -1 },
    { leaseId: "" },
    { deliveryCount: 0 },
    { deliveryCount: 2 ** 15 },
    { stateEpoch: 2 ** 31 },
    { action: { type: "release", delayMs: delayMaxMs + 1, reason: null } },
    { action: { type: "release", delayMs: 0, reason: `${reason}r` } },
    { action: { type: "reject", reason: 1 } },
    { action: { type: "extend", lockMs: lockMinMs - 1 } },
    { action: { type: "extend", lockMs: lockMaxMs + 1 } },
  ])
    expect(settlementsOf(tagged([valid[0], { ...valid[0], ...change }]), 2), JSON.stringify(change)).toBeTypeOf(
      "string",
    );

  const worker = "w".repeat(workerLengthMax);
  for (const fetch of [
    { type: "receive", worker, lockMs: lockMaxMs, isShared: true },
    { type: "receive", worker, lockMs: null, isShared: false, isReserved: true },
    { type: "wait", workers: ["ann", worker] },
  ])
    expect(queueFetchOf(tagged(fetch))).toEqual(fetch);
  expect(queueFetchOf(tagged({ type: "wait", workers: ["ann", `${worker}w`] }))).toBeTypeOf("string");
  const describe = { type: "describe", list: "delayed", listMax: recordsMax };
  expect(queueDescribeOf(tagged(describe))).toEqual(describe);
  for (const change of [{ type: "settle" }, { list: "dead" }, { listMax: recordsMax + 1 }])
    expect(queueDescribeOf(tagged({ ...describe, ...change }))).toBeTypeOf("string");
});

test("a leader is behind only if it lacks configs of the group itself", () => {
  const cluster = new SmallCluster({ "default.replication.factor": "1" }, { voters: [1] });
  const configure = (group: string, name: string, value: string) => {
    expect(new AdminClient(cluster).set(32, group, { [name]: value })).toBe("NONE");
    cluster.pass(10);
    return cluster.broker(1).image;
  };
  const images = [
    configure("mail", "share.auto.offset.reset", "earliest"),
    configure("mail", "share.isolation.level", "read_committed"),
    configure("audit", "share.isolation.level", "read_committed"),
    configure("mail", "share.delivery.count.limit", "3"),
  ];
  const fence = configFence(images[2]!, "mail");
  expect(images.map((image) => isBehindFence(fence, image, "mail"))).toEqual([true, false, false, false]);
  expect(configFence(images[3]!, "other")).toEqual({});
});
