/** Traces and replica logs, from the HTTP port of a real broker that leads one of a topic's two partitions. */
import { text } from "node:stream/consumers";
import type { ReplicaLogsReply } from "@vitrine/api";
import { expect, test } from "vitest";
import { SmallCluster } from "../../broker/test/small-cluster.ts";
import { QUICK_COORDINATORS, startGateway } from "./small-gateway.ts";

async function onBroker2() {
  const cluster = new SmallCluster(QUICK_COORDINATORS);
  const { observer } = cluster.broker(2);
  const server = await startGateway(cluster, () => ({ followRecords: observer, ownReplicas: observer.replicas }), 2);
  await server.createTopic("orders", [2, 5], { assignments: { 0: [1, 2], 1: [2, 3] } });
  return server;
}

test("a trace follows the next record of its own partition through every stage", async () => {
  const { call, finish, open, status } = await onBroker2();
  const lines = async (response: Awaited<ReturnType<typeof open>>) =>
    (await finish(text(response)))
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Record<string, unknown>);
  const response = await open("GET", "/topics/orders/partitions/1/trace?wait=60s&quiet=1s");
  for (const partition of [0, 1]) await call("POST", "/topics/orders/records", { partition, value: "traced" });
  const [first, ...others] = await lines(response);
  const position = { topic: "orders", partition: 1, offset: 5 };
  expect(first).toEqual({ trace: { state: "waiting", ...position, leader: 2, leader_epoch: 0 } });
  expect(others.pop()).toEqual({ trace: { state: "done", ...position } });
  expect(others.map(({ stage, broker }) => [stage, broker].join(" ").trim())).toEqual([
    "received",
    "appended",
    "sent 3",
    "stored 2",
    "stored 3",
    "readable",
    "answered",
  ]);
  const times = others.map(({ ms }) => ms as number);
  expect([times[0], times.at(-1)! > 0, times.at(-1)! < 100]).toEqual([0, true, true]);

  const idle = await open("GET", "/topics/orders/partitions/1/trace?wait=100ms&quiet=60s");
  expect((await lines(idle)).at(-1)).toEqual({ trace: { state: "nothing", ...position, offset: 6 } });
  // The leader of this partition has no HTTP port.
  expect(await status("GET", "/topics/orders/partitions/0/trace")).toBe(501);
});

test("the broker describes its own replica of each requested partition, in the requested range", async () => {
  const { get, pass } = await onBroker2();
  await pass(600);
  const own = async (query: string) =>
    (await get<ReplicaLogsReply>(`/topics/orders/replica-logs?${query}`)).partitions.map((row) => {
      const { source, acts_as_leader, log_end, outline } = row.replicas.find(({ broker }) => broker === 2)!;
      const offsets = outline?.batches.flatMap(({ records }) => records!.map(({ offset }) => offset));
      return [row.partition, row.leader, row.high_watermark, source, acts_as_leader, log_end, offsets];
    });
  const [followed, led] = [
    [0, 1, 2, "replica", false, 2],
    [1, 2, 5, "replica", true, 5],
  ];
  expect(await own("limit=3")).toEqual([
    [...followed, [0, 1]],
    [...led, [2, 3, 4]],
  ]);
  expect(await own("outline=1:1..&limit=2")).toEqual([
    [...followed, undefined],
    [...led, [1, 2]],
  ]);
  expect(await own("partitions=1&outline=none")).toEqual([[...led, undefined]]);
});
