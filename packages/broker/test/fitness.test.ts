import type { NodeId } from "@vitrine/core";
import {
  ApiKey,
  FITNESS_TAG,
  jsonTag,
  newDescribeClusterRequest,
  newUnregisterBrokerRequest,
  tagJson,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const DAY_MS = 86_400_000;
const SESSION_MS = 3_000;
const START_WALL_MS = 1_700_000_000_000;

/** Topic `t` has one record, and the default retention of seven days. Its first replica is the preferred leader. */
function withRecord(replicas: NodeId[], { voters = [1, 2, 3], properties = {} } = {}) {
  const settings = {
    "log.retention.check.interval.ms": "100",
    "offsets.retention.check.interval.ms": "100",
    "offsets.topic.num.partitions": "1",
    "offsets.topic.replication.factor": String(voters.length),
    "leader.imbalance.check.interval.seconds": "1",
    "vitrine.clock.jump.pause.ms": "0",
    ...properties,
  };
  const cluster = new SmallCluster(settings, { voters });
  const admin = new AdminClient(cluster);
  const client = new TestClient(cluster);
  admin.createTopic("t", [replicas]);
  client.produce("t", [{ key: null, value: Uint8Array.of(97), timestampMs: START_WALL_MS }]);
  cluster.pass(1_000);
  const restart = (...ids: NodeId[]) => {
    for (const id of ids) cluster.kill(id);
    for (const id of ids) cluster.restart(id);
  };
  const faults = () =>
    voters.map((id) =>
      cluster
        .broker(1)
        .image.brokers.get(id)!
        .faults.map(({ reason }) => reason)
        .join(),
    );
  const isRetained = () => client.logOf("t").logStartOffset === 0;
  return { cluster, admin, restart, faults, isRetained, leader: () => admin.partition("t").leader };
}

test.each([
  ["alone", [3]],
  ["with all others, so that it leads at first", [1, 2, 3]],
])("HF10 HF13 HF25 HF26 a broker that starts ten days ahead, %s, expires nothing and returns later", (_how, ids) => {
  const { cluster, restart, faults, isRetained, leader } = withRecord([3, 1, 2]);
  const group = new GroupClient(cluster, "g");
  group.commit("t", 1);
  cluster.clockErrorsMs.set(3, 10 * DAY_MS);
  restart(...ids);
  cluster.pass(3 * SESSION_MS);
  expect([faults(), leader(), isRetained(), group.fetch("t").offset]).toEqual([["", "", "clock"], 1, true, 1]);
  expect(cluster.logger.join()).toContain("its clock is 10.0 days ahead of the majority's");
  cluster.clockErrorsMs.clear();
  cluster.pass(2 * SESSION_MS);
  expect([faults(), leader(), isRetained()]).toEqual([["", "", ""], 3, true]);
});

test("HF13 a clock that is too little ahead to be unfit still expires nothing early", () => {
  const { cluster, admin, faults, isRetained, leader } = withRecord([3, 1, 2]);
  admin.setOnTopic("t", { "retention.ms": "60000" });
  cluster.clockErrorsMs.set(3, 600_000);
  cluster.pass(50_000);
  expect([faults(), leader(), isRetained()]).toEqual([["", "", ""], 3, true]);
  cluster.pass(15_000);
  expect(isRetained()).toBe(false);
});

test("HF14 HF26 an unfit broker keeps serving its only replica, and expires it once it is fit", () => {
  const { cluster, admin, faults, isRetained, leader } = withRecord([3]);
  cluster.clockErrorsMs.set(3, 10 * DAY_MS);
  cluster.pass(SESSION_MS);
  admin.setOnTopic("t", { "retention.ms": "1" });
  cluster.pass(SESSION_MS);
  expect([faults(), leader(), isRetained()]).toEqual([["", "", "clock"], 3, true]);
  cluster.clockErrorsMs.clear();
  cluster.pass(SESSION_MS);
  expect(isRetained()).toBe(false);
});

test.each([
  ["three brokers", [1, 2, 3], [1, 2, 3]],
  ["two of three brokers", [1, 2, 3], [1, 2]],
  ["a single broker", [1], [1]],
])("HF13 after an absence of ten days, retention runs on %s", (_what, voters, returning) => {
  const { cluster, faults, isRetained } = withRecord(voters, { voters });
  for (const id of voters) cluster.kill(id);
  cluster.wallErrorMs = 10 * DAY_MS;
  for (const id of returning) cluster.restart(id);
  cluster.pass(4 * SESSION_MS);
  expect([faults().join(""), isRetained()]).toEqual(["", false]);
});

test("HF12 HF13 two brokers that disagree both keep leading, and expire by the earlier clock", () => {
  const { cluster, admin, restart, faults, isRetained, leader } = withRecord([2, 1], { voters: [1, 2] });
  cluster.clockErrorsMs.set(2, 10 * DAY_MS);
  restart(1, 2);
  cluster.pass(3 * SESSION_MS);
  expect([faults(), leader(), isRetained()]).toEqual([["", "clock-unconfirmed"], 2, true]);
  expect(cluster.logger.join()).toContain("its clock is 10.0 days ahead of node 1's");
  admin.setOnTopic("t", { "retention.ms": "1" });
  cluster.pass(1_000);
  expect(isRetained()).toBe(false);
});

test("HF12 HF13 a sole voter that starts without the other brokers expires nothing, and says so", () => {
  const { cluster, faults, isRetained, restart } = withRecord([1], { voters: [1] });
  for (const id of [2, 3]) cluster.addBroker(id);
  cluster.pass(1_000);
  for (const id of [2, 3]) cluster.kill(id);
  cluster.wallErrorMs = 10 * DAY_MS;
  restart(1);
  cluster.pass(4 * SESSION_MS);
  expect([faults(), isRetained()]).toEqual([["clock-unconfirmed"], true]);
  cluster.restart(2);
  cluster.pass(SESSION_MS);
  expect([faults(), isRetained()]).toEqual([[""], false]);
});

test("HF15 a follower whose clock is behind does not date arrivals in the past", () => {
  const { cluster, admin, leader } = withRecord([1, 2, 3]);
  admin.createTopic("arrivals", [[3, 1, 2]], { "vitrine.retention.arrival.enable": "true" });
  cluster.clockErrorsMs.set(3, -10 * DAY_MS);
  cluster.pass(SESSION_MS);
  const client = new TestClient(cluster);
  client.produce("arrivals", [{ key: null, value: Uint8Array.of(97), timestampMs: 1_000 }]);
  cluster.pass(1_000);
  cluster.clockErrorsMs.clear();
  cluster.pass(2 * SESSION_MS);
  expect([leader(), admin.partition("arrivals").leader, client.logOf("arrivals").logStartOffset]).toEqual([1, 3, 0]);
});

test("HF22 HF25 an unreachable leader whose followers have left the ISR yields to an eligible one", () => {
  const { cluster, admin, faults, leader } = withRecord([3, 1, 2], {
    properties: { "replica.lag.time.max.ms": "300" },
  });
  const isrs = new Set<string>();
  cluster.broker(1).onDelta(() => isrs.add(admin.partition("t").isr.join()));
  cluster.silentPorts.add(3);
  new TestClient(cluster).produce("t", [{ key: null, value: Uint8Array.of(98), timestampMs: START_WALL_MS }], {
    acks: 1,
  });
  cluster.pass(6 * SESSION_MS);
  expect(isrs).toContain("3");
  expect([faults(), leader(), admin.partition("t").isr.length]).toEqual([["", "", "unreachable"], 1, 3]);
  expect(admin.read("t")[0]).toBe("a");
});

test.each([
  ["it restarts at once", 3, 0],
  ["it returns after two sessions", 3, 2 * SESSION_MS],
  ["a witness restarts", 2, 0],
])("HF24 a broker behind a silent port stays unfit when %s", (_what, id, downMs) => {
  const { cluster, restart, faults, leader } = withRecord([3, 1, 2]);
  cluster.silentPorts.add(3);
  cluster.pass(6 * SESSION_MS);
  const seen = new Set<string>();
  cluster.broker(1).onDelta(() => seen.add(faults()[2]!));
  cluster.kill(id);
  cluster.pass(downMs);
  restart(id);
  cluster.pass(6 * SESSION_MS);
  expect([[...seen], leader() === 3]).toEqual([["unreachable"], false]);
});

test.each([
  ["the only replica", [3], [1, 2, 3], 2 * SESSION_MS],
  ["a leader, before the verdict", [3, 1, 2], [1, 2, 3], 0],
  ["one of two nodes", [2, 1], [1, 2], 2 * SESSION_MS],
])("HF15 what is stored by a clock that is behind does not expire early: %s", (_where, replicas, voters, afterMs) => {
  const { cluster, admin } = withRecord(voters, { voters });
  admin.createTopic("stamped", [replicas], { "message.timestamp.type": "LogAppendTime" });
  const client = new TestClient(cluster);
  cluster.clockErrorsMs.set(replicas[0]!, -10 * DAY_MS);
  cluster.pass(afterMs);
  client.produce("stamped", [{ key: null, value: Uint8Array.of(97), timestampMs: START_WALL_MS }]);
  cluster.clockErrorsMs.clear();
  cluster.pass(2 * SESSION_MS);
  expect(client.values("stamped")).toEqual(["a"]);
});

test("HF15 an offset that is committed just after the coordinator's clock was set back does not expire", () => {
  const { cluster } = withRecord([1, 2, 3]);
  const group = new GroupClient(cluster, "g");
  group.commit("t", 0);
  cluster.clockErrorsMs.set(group.coordinator(), -10 * DAY_MS);
  group.commit("t", 1);
  cluster.pass(2 * SESSION_MS);
  expect(group.fetch("t").offset).toBe(1);
});

test.each([[[]], [[2]], [[3]]])("HF15 a fast peer does not change the others' timestamps, with %j down", (down) => {
  const { cluster, admin } = withRecord([1, 2, 3]);
  admin.createTopic("stamped", [[1]], { "message.timestamp.type": "LogAppendTime" });
  cluster.clockErrorsMs.set(3, 3_650 * DAY_MS);
  cluster.pass(SESSION_MS);
  for (const id of down) cluster.kill(id);
  cluster.pass(SESSION_MS);
  const record = { key: null, value: Uint8Array.of(97), timestampMs: START_WALL_MS };
  const { logAppendTimeMs } = new TestClient(cluster).produce("stamped", [record]);
  expect(Math.abs(logAppendTimeMs - START_WALL_MS)).toBeLessThan(60_000);
});

test("HF27 leaderships leave a replaced installation only once half of the brokers are fit", () => {
  const { cluster, faults, leader } = withRecord([3, 1, 2]);
  const afterEachRestart = [null, 1, 2, 3].map((id) => {
    if (id === null) for (const one of [1, 2, 3]) cluster.replacedInstallations.add(one);
    else cluster.replacedInstallations.delete(id);
    cluster.pass(2 * SESSION_MS);
    return [faults().filter(Boolean).length, leader()];
  });
  expect(afterEachRestart).toEqual([
    [3, 3],
    [2, 3],
    [1, 1],
    [0, 3],
  ]);
});

test("HF7 a node that does not know an id cannot vouch for a process that claims it", () => {
  const { cluster } = withRecord([1, 2, 3]);
  const probe = jsonTag(FITNESS_TAG, { nodeId: 9, incarnationId: "copy", wallMs: START_WALL_MS });
  const response = cluster.call<object>(
    1,
    ApiKey.DescribeCluster,
    newDescribeClusterRequest({ unknownTags: [probe] }),
    2,
    "peer",
  );
  expect(tagJson(response as object, FITNESS_TAG)).toMatchObject({ nodeId: 1, atSenderAddress: "unknown-node" });
  const toClient = cluster.call<object>(
    1,
    ApiKey.DescribeCluster,
    newDescribeClusterRequest({ unknownTags: [probe] }),
    2,
  );
  expect(tagJson(toClient as object, FITNESS_TAG), "a client's probe is ignored").toBeNull();
});

test("HF1 a node is probed twice per session by each peer, and a gateway sends no probes", () => {
  const { cluster } = withRecord([1, 2, 3]);
  cluster.addBroker(4);
  cluster.addObserver(100);
  cluster.pass(SESSION_MS);
  const probes = () => cluster.broker(1).traffic.byApi.get(ApiKey.DescribeCluster)!;
  const before = probes();
  cluster.pass(10 * SESSION_MS);
  expect(Math.round((probes() - before) / 10)).toBe(3 * 2);
});

test("HF3 HF22 a port that refuses probes is reported without waiting for heartbeats", () => {
  const properties = { "broker.heartbeat.interval.ms": "20000", "broker.session.timeout.ms": "60000" };
  const { cluster, faults, restart } = withRecord([1, 2, 3], { properties });
  cluster.closedPorts.add(3);
  restart(3);
  cluster.pass(12_000);
  expect(faults()).toEqual(["", "", "unreachable"]);
});

test("HF10 a wrong clock is right again only within half of the limit", () => {
  const { cluster, faults } = withRecord([1, 2, 3]);
  const verdicts = [14, 16, 14, 7].map((errorMinutes) => {
    cluster.clockErrorsMs.set(3, errorMinutes * 60_000);
    cluster.pass(SESSION_MS);
    return faults()[2];
  });
  expect(verdicts).toEqual(["", "clock", "clock", ""]);
});

test("HF12 removing the brokers that will not return lets a sole voter expire data again", () => {
  const { cluster, faults, isRetained, restart } = withRecord([1], { voters: [1] });
  cluster.addBroker(2);
  cluster.kill(2);
  cluster.wallErrorMs = 10 * DAY_MS;
  restart(1);
  cluster.pass(4 * SESSION_MS);
  expect([faults(), isRetained()]).toEqual([["clock-unconfirmed"], true]);
  cluster.call(1, ApiKey.UnregisterBroker, newUnregisterBrokerRequest({ brokerId: 2 }), 0);
  cluster.pass(SESSION_MS);
  expect([faults(), isRetained()]).toEqual([[""], false]);
});
