import type { RecordMark } from "@vitrine/broker";
import { beforeEach, expect, test } from "vitest";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

let cluster: SmallCluster;
let client: TestClient;
beforeEach(() => {
  cluster = new SmallCluster();
  client = new TestClient(cluster);
  client.createTopic("t");
});

const text = (value: string) => [{ key: null, value: new TextEncoder().encode(value), timestampMs: 1_700_000_000_000 }];

test("W4 the next record is traced in time order, from its request through every disk to its consumer", () => {
  client.produce("t", text("before"));
  const leader = client.leaderOf("t");
  const marks: RecordMark[] = [];
  const followed = cluster.broker(leader).observer.nextRecord("t", 0, (mark) => marks.push(mark))!;
  expect(followed.offset).toBe(1);
  client.produce("t", text("followed"));
  client.produce("t", text("after"));
  expect(client.values("t")).toEqual(["before", "followed", "after"]);
  followed.stop();
  client.values("t");

  const followers = [1, 2, 3].filter((id) => id !== leader);
  const at = (stage: RecordMark["stage"], broker?: number) =>
    marks.filter(
      (mark) => mark.stage === stage && (broker === undefined || ("broker" in mark && mark.broker === broker)),
    );
  for (const stage of ["received", "appended", "readable", "answered", "delivered"] as const)
    expect([stage, at(stage).length]).toEqual([stage, 1]);
  for (const id of followers) {
    const way = [at("appended"), at("sent", id), at("stored", id), at("answered")].map(([mark]) => mark!.atMs);
    expect(way).toEqual(way.toSorted((a, b) => a - b));
  }
  expect(at("stored", leader)).toHaveLength(1);
  const [readable, response] = [at("readable")[0]!.atMs, at("answered")[0]!.atMs];
  expect(readable).toBeLessThanOrEqual(response);
  expect(at("stored").map(({ atMs }) => atMs <= readable)).toEqual([true, true, true]);
  expect(at("delivered")[0]).toMatchObject({ clientId: "test", remote: "test" });
});

test("W5 a group's commit past an offset is reported once, and only by its coordinator", () => {
  const reports = new Map<number, RecordMark[]>();
  for (const id of [1, 2, 3]) {
    const marks: RecordMark[] = [];
    reports.set(id, marks);
    cluster.broker(id).observer.watchCommitsPast({ topic: "t", partition: 0, offset: 5 }, (mark) => marks.push(mark));
  }
  const group = new GroupClient(cluster, "g");
  group.commit("t", 5);
  expect([...reports.values()].flat()).toEqual([]);
  group.commit("t", 6);
  group.commit("t", 9);
  expect(reports.get(group.coordinator())).toMatchObject([{ stage: "committed", group: "g", clientId: "test" }]);
  expect([...reports.values()].flat()).toHaveLength(1);
});

test("W6 traces are bounded, need leadership, and report its loss", () => {
  const leader = client.leaderOf("t");
  const marks: RecordMark[] = [];
  const follow = (id: number) => cluster.broker(id).observer.nextRecord("t", 0, (mark) => marks.push(mark));
  expect(follow((leader % 3) + 1)).toBeNull();
  const followed = Array.from({ length: 17 }, () => follow(leader));
  expect(followed.filter((one) => one !== null)).toHaveLength(16);
  followed[0]!.stop();
  expect(follow(leader)).not.toBeNull();
  let stopped = false;
  cluster.broker(leader).stop(5_000, () => (stopped = true));
  cluster.until(() => stopped && marks.length > 0, "the leader to go");
  expect(marks.every(({ stage }) => stage === "lost")).toBe(true);
  expect(marks).toHaveLength(16);
});

test.each([1, 2, 3])("W4 with %i replicas, every commit is reported before the high watermark moves", (replicas) => {
  client.createTopic("ordered", { replicas: [1, 2, 3].slice(0, replicas), configs: { "min.insync.replicas": "1" } });
  client.produce("ordered", text("before"));
  const stages: string[] = [];
  cluster.broker(client.leaderOf("ordered")).observer.nextRecord("ordered", 0, ({ stage }) => stages.push(stage));
  client.produce("ordered", text("followed"));
  const stored = Array.from({ length: replicas }, () => "stored");
  expect(stages.filter((stage) => stage !== "sent")).toEqual([
    "received",
    "appended",
    ...stored,
    "readable",
    "answered",
  ]);
});
