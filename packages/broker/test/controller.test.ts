import { ZERO_UUID } from "@vitrine/core";
import {
  ApiKey,
  newCreateTopicsRequest,
  newOffsetCommitRequest,
  newOffsetCommitRequestOffsetCommitRequestPartition as newCommit,
} from "@vitrine/protocol/types";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { GroupClient } from "./group-client.ts";
import { controllerErrorResponse } from "../src/handlers/controller-errors.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

let cluster: SmallCluster;
let client: TestClient;
beforeEach(() => {
  cluster = new SmallCluster();
  client = new TestClient(cluster);
});

const text = (value: string) => [{ key: null, value: new TextEncoder().encode(value), timestampMs: 1_700_000_000_000 }];

describe("the controller", () => {
  test("B7 any broker forwards a client's request to the controller", () => {
    for (const id of [1, 2, 3]) {
      const topic = { name: `t${id}`, numPartitions: 1, replicationFactor: -1, assignments: [], configs: [] };
      const reply = cluster.call(
        id,
        ApiKey.CreateTopics,
        newCreateTopicsRequest({ topics: [topic], timeoutMs: 5_000 }),
        7,
      );
      expect(reply).toMatchObject({ topics: [{ errorCode: 0 }] });
    }
  });

  test("a controller that resigns after appending a change does not report it as not sent", () => {
    const { controllerId } = cluster;
    const topic = { name: "t", numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    const request = newCreateTopicsRequest({ topics: [topic], timeoutMs: 60_000 });
    const results: unknown[] = [];
    for (const id of [1, 2, 3]) if (id !== controllerId) cluster.kill(id);
    cluster.broker(controllerId).callController(ApiKey.CreateTopics, request, 60_000, (result) => results.push(result));
    cluster.until(() => results.length > 0, "the controller to resign");
    expect(results).toEqual([{ ok: false, reason: "disconnected" }]);
  });

  test("B25 an in-process request with an out-of-range number is rejected and stops no node", () => {
    client.createTopic("t");
    const partition = newCommit({ partitionIndex: 0, committedOffset: 0, committedLeaderEpoch: 9_999_999_999 });
    const commit = newOffsetCommitRequest({
      groupId: "g",
      topics: [{ name: "t", topicId: ZERO_UUID, partitions: [partition] }],
    });
    const coordinator = new GroupClient(cluster, "g").coordinator();
    expect(cluster.call(coordinator, ApiKey.OffsetCommit, commit, 9, "local")).toBe("close");

    const { controllerId } = cluster;
    const topic = { name: "u", numPartitions: 9_999_999_999, replicationFactor: 1, assignments: [], configs: [] };
    const results: unknown[] = [];
    for (const id of [controllerId, ...[1, 2, 3].filter((other) => other !== controllerId)])
      cluster
        .broker(id)
        .callController(
          ApiKey.CreateTopics,
          newCreateTopicsRequest({ topics: [topic], timeoutMs: 1_000 }),
          1_000,
          (result) => results.push(result),
        );
    cluster.until(() => results.length === 3, "the responses");
    expect(results).toEqual(results.map(() => ({ ok: false, reason: "not-sent" })));
    expect(client.produce("t", text("a")).error).toBe("NONE");
  });

  test("B7 without a controller, a client's request waits for the next one, and an in-process request fails", () => {
    cluster.kill(cluster.controllerId);
    const survivors = [1, 2, 3].filter((id) => cluster.nodes.get(id)!.alive);
    const request = (name: string) => {
      const topic = { name, numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] };
      return newCreateTopicsRequest({ topics: [topic], timeoutMs: 20_000 });
    };
    const local = cluster.send(survivors[0]!, ApiKey.CreateTopics, request("local"), 7, "local");
    const responses = survivors.map((id) => cluster.send(id, ApiKey.CreateTopics, request(`t${id}`), 7));
    cluster.until(() => local.done && responses.every((response) => response.done), "the responses");
    expect(local.body).toMatchObject({ topics: [{ errorCode: 41 }] });
    for (const response of responses) expect(response.body).toMatchObject({ topics: [{ errorCode: 0 }] });
  });

  test("B7 a client gets NOT_CONTROLLER when its request times out", () => {
    for (const id of [2, 3]) cluster.kill(id);
    const topic = { name: "t", numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    const request = newCreateTopicsRequest({ topics: [topic], timeoutMs: 3_000 });
    cluster.pass(10_000);
    const response = cluster.send(1, ApiKey.CreateTopics, request, 7);
    cluster.pass(2_500);
    expect(response.done).toBe(false);
    cluster.pass(1_000);
    expect(response.body).toMatchObject({ topics: [{ errorCode: 41 }] });
  });

  test("B112 an idle broker sends a third of the heartbeats, and stays unfenced", () => {
    client.createTopic("t");
    cluster.pass(3_000);
    const submit = vi.spyOn(cluster.broker(cluster.controllerId), "submit");
    const brokerId = (cluster.controllerId % 3) + 1;
    const heartbeatsDuring = (step: () => void) => {
      submit.mockClear();
      for (const endMs = cluster.nowMs + 7_500; cluster.nowMs < endMs; cluster.pass(50)) step();
      return submit.mock.calls.filter(
        ([{ apiKey, body }]) =>
          apiKey === ApiKey.BrokerHeartbeat && (body as { brokerId: number }).brokerId === brokerId,
      ).length;
    };
    expect(heartbeatsDuring(() => {})).toBe(10);
    expect(heartbeatsDuring(() => client.produce("t", text("a")))).toBe(30);
    expect(cluster.logger.filter((line) => line.includes("is fenced"))).toEqual([]);
  });

  test("B112 R14 idle nodes fetch and send heartbeats at the same instants", () => {
    const clockOriginMs = 77;
    cluster = new SmallCluster({}, { clockOriginMs });
    new TestClient(cluster).createTopic("t");
    cluster.pass(3_000);
    const submits = [1, 2, 3].map((id) => vi.spyOn(cluster.broker(id), "submit"));
    const [periodMs, stepMs] = [1_500, 25];
    cluster.pass(periodMs - ((clockOriginMs + cluster.nowMs + 1) % periodMs));
    const requests: [atMs: number, fetches: number, heartbeats: number][] = [];
    for (let atMs = 0; atMs < periodMs; atMs += stepMs) {
      for (const submit of submits) submit.mockClear();
      cluster.pass(stepMs);
      const keys = submits.flatMap(({ mock }) => mock.calls.map(([{ apiKey }]) => apiKey));
      const count = (apiKey: number) => keys.filter((key) => key === apiKey).length;
      if (keys.length > 0) requests.push([atMs, count(ApiKey.Fetch), count(ApiKey.BrokerHeartbeat)]);
    }
    // The metadata log and the partition have two followers each.
    expect(requests).toEqual([
      [0, 4, 2],
      [500, 4, 0],
      [750, 0, 2],
      [1_000, 4, 0],
    ]);
  });

  test("B9 B10 when the active controller dies, its successor fences that broker immediately", () => {
    client.createTopic("t");
    const controller = cluster.controllerId;
    cluster.kill(controller);
    const beforeMs = cluster.nowMs;
    cluster.until(
      () =>
        cluster.controllerId > 0 && cluster.broker(cluster.controllerId).image.brokers.get(controller)?.fenced === true,
      "the fence",
    );
    expect(cluster.nowMs - beforeMs).toBeLessThan(500);
    cluster.until(() => client.produce("t", text("a")).error === "NONE", "a write");
    cluster.pass(1_000);
    // Another refused connection during the fencing must not be logged as an error.
    expect(cluster.logger.filter((line) => line.includes(" error "))).toEqual([]);
    expect(cluster.logger.filter((line) => line.includes(`broker ${controller} is fenced`))).toHaveLength(1);
  });
});

describe("node failures and restarts", () => {
  test.each([
    ["killed", "another broker", "kill", 500],
    ["killed", "the active controller", "kill", 500],
    ["silent", "another broker", "freeze", 3_000 + 1_000],
    ["silent", "the active controller", "freeze", 3_000 + 1_000],
  ] as const)("a %s leader on %s is replaced in time (%s: %i ms)", (_state, role, action, limitMs) => {
    const victim = [1, 2, 3].find((id) => (id === cluster.controllerId) === (role === "the active controller"))!;
    const others = [1, 2, 3].filter((id) => id !== victim);
    const assignments = [{ partitionIndex: 0, brokerIds: [victim, ...others] }];
    const topics = [{ name: "t", numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    cluster.call(cluster.controllerId, ApiKey.CreateTopics, newCreateTopicsRequest({ topics, timeoutMs: 5_000 }), 7);
    // Within the first minute, but after the extra time that a controller gives brokers that start with it.
    cluster.pass(10_000);
    const leaders = () => others.map((id) => cluster.broker(id).image.topicsByName.get("t")!.partitions.get(0)!.leader);
    expect(leaders()).toEqual([victim, victim]);
    cluster[action](victim);
    cluster.pass(limitMs);
    expect(leaders()).toEqual([others[0], others[0]]);
  });

  test("B15 a restarted broker applies the metadata that it missed as one delta", () => {
    const created = 40;
    for (let n = 0; n < created; n++) client.createTopic(`made-${n}`);
    const victim = [1, 2, 3].find((id) => id !== cluster.controllerId)!;
    cluster.pass(1_000);
    cluster.kill(victim);
    cluster.restart(victim);
    const changes: number[] = [];
    cluster.broker(victim).onDelta((delta) => changes.push(delta.topicsCreated.length));
    const topics = () => cluster.broker(victim).image.topicsByName.size;
    cluster.until(() => topics() >= created, "the topics");
    expect(changes.filter((count) => count > 0)).toEqual([topics()]);
  });

  test("B11 B12 a restarted broker gets a new epoch, rejoins the ISR and removes the logs of deleted topics", () => {
    client.createTopic("kept");
    client.createTopic("gone");
    client.produce("gone", text("x"));
    const victim = [1, 2, 3].find((id) => id !== cluster.controllerId && id !== client.leaderOf("kept"))!;
    const epoch = cluster.broker(victim).brokerEpoch;
    cluster.kill(victim);
    cluster.until(() => client.produce("kept", text("while away")).error === "NONE", "a write");
    const topics = [{ name: "gone", topicId: ZERO_UUID }];
    cluster.call(cluster.controllerId, ApiKey.DeleteTopics, { topics, topicNames: [], timeoutMs: 5_000 }, 6);
    cluster.restart(victim);
    cluster.until(
      () => cluster.broker(cluster.controllerId).image.topicsByName.get("kept")!.partitions.get(0)!.isr.length === 3,
      "a full ISR",
    );
    expect(cluster.broker(victim).brokerEpoch).toBeGreaterThan(epoch);
    // The connection that its previous incarnation refused fences it only once.
    expect(cluster.logger.filter((line) => line.includes(`broker ${victim} is fenced`))).toHaveLength(1);
    const names = [...cluster.nodes.get(victim)!.store.logs.values()].map((log) => log.descriptor.topicName);
    expect(names).not.toContain("gone");
    expect(names).toContain("kept");
  });

  test("B11 a broker that restarts with an empty disk leads no partition whose data other replicas have", () => {
    client.createTopic("t", { replicas: [2, 3] });
    expect(client.produce("t", text("a")).error).toBe("NONE");
    cluster.kill(3);
    cluster.until(
      () => cluster.broker(1).image.topicsByName.get("t")!.partitions.get(0)!.isr.length === 1,
      "the ISR to shrink",
    );
    cluster.kill(2);
    cluster.pass(4_000);
    cluster.restart(2, { wiped: true });
    cluster.pass(2_000);
    cluster.restart(3);
    cluster.until(() => client.leaderOf("t") === 3, "the replica that has the record to lead");
    cluster.until(() => client.produce("t", text("b")).error === "NONE", "a write");
    expect(client.values("t")).toEqual(["a", "b"]);
  });

  test("B17 after an unclean election, a returning replica follows the new leader and rejoins the ISR", () => {
    const configs = { "unclean.leader.election.enable": "true", "min.insync.replicas": "1" };
    client.createTopic("t", { replicas: [2, 3], configs });
    const isr = () => cluster.broker(1).image.topicsByName.get("t")!.partitions.get(0)!.isr;
    cluster.until(() => client.produce("t", text("both")).error === "NONE", "a record on both");
    cluster.kill(3);
    cluster.until(() => isr().length === 1, "the ISR to shrink");
    for (const value of ["only", "on", "two"]) expect(client.produce("t", text(value)).error).toBe("NONE");
    cluster.kill(2);
    cluster.restart(3);
    cluster.until(() => client.leaderOf("t") === 3, "the unclean leader");
    cluster.until(() => client.produce("t", text("after")).error === "NONE", "a write");
    cluster.restart(2);
    cluster.until(() => isr().length === 2, "a full ISR");
  });

  test("B14 the last broker stops by its deadline although there is no controller", () => {
    cluster.kill(1);
    cluster.kill(2);
    cluster.pass(6_000);
    let stopped = false;
    cluster.broker(3).stop(2_000, () => (stopped = true));
    cluster.until(() => stopped, "the stop");
  });

  test("B14 a controller that stops with the whole cluster does not fence the brokers that exit first", () => {
    client.createTopic("t");
    const controller = cluster.controllerId;
    const other = [1, 2, 3].find((id) => id !== controller)!;
    cluster.broker(controller).retire();
    cluster.pass(10);
    cluster.kill(other);
    cluster.pass(500);
    expect(cluster.broker(controller).image.brokers.get(other)!.fenced).toBe(false);
  });

  test("B14 a controlled shutdown transfers leaderships before it stops", () => {
    client.createTopic("t");
    const leader = client.leaderOf("t");
    let stopped = false;
    cluster.broker(leader).stop(5_000, () => (stopped = true));
    cluster.until(() => stopped, "the stop");
    const other = [1, 2, 3].find((id) => id !== leader)!;
    expect(cluster.broker(other).image.topicsByName.get("t")!.partitions.get(0)!.leader).not.toBe(leader);
  });
});

test("a failed UpdateFeatures request has its error at the top level and for each feature", () => {
  const request = { featureUpdates: [{ feature: "group.version" }] };
  expect(controllerErrorResponse(ApiKey.UpdateFeatures, request, "NOT_CONTROLLER", "")).toMatchObject({
    errorCode: 41,
    results: [{ feature: "group.version", errorCode: 41 }],
  });
});
