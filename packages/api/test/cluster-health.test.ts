import { describe, expect, test } from "vitest";
import {
  type ClusterHealth,
  countPartitions,
  placementOfRow,
  unavailableNodes,
  durationText,
  maskOf,
  nodeColumns,
  type NodeFields,
  partitionColumns,
  type PartitionFields,
  type Row,
  evaluateCluster,
} from "../src/index.ts";

const NOW = 1_700_000_000_000;

function node(id: number, change: Partial<NodeFields> = {}): Row {
  return nodeColumns.row({
    id,
    roles: ["broker", "controller"],
    state: "online",
    state_since: NOW - 41_000,
    pid: 1,
    up_since: null,
    epoch: 1,
    host: "h",
    kafka_port: 1,
    peer_port: 1,
    http_port: 1,
    rack: null,
    active_controller: id === 1,
    leaders: 0,
    replicas: 0,
    urp: 0,
    in_msgs: null,
    in_bytes: null,
    out_msgs: null,
    out_bytes: null,
    disk_used: null,
    disk_free: null,
    rss: null,
    cpu: null,
    connections: null,
    uncommitted: null,
    durability: null,
    commit_ms: null,
    write_ms: null,
    certificate_expiry: null,
    certificate_rejected: null,
    stray_logs: null,
    fault_rules: null,
    forgotten_producers: null,
    untracked_fetches: null,
    unexpected_exits: null,
    refused_connections: null,
    open_files_max: null,
    superseding_voters: null,
    disruptions: null,
    ...change,
  });
}

function partition(p: number, leader: number, isr: readonly number[], change: Partial<PartitionFields> = {}): Row {
  const replicas = [1, 2, 3];
  return partitionColumns.row({
    p,
    leader,
    epoch: 1,
    log_start: 0,
    hw: 0,
    lso: 0,
    isr: maskOf(isr, replicas),
    leo: [0, 0, 0],
    durable: [0, 0, 0],
    size: 0,
    in_msgs: 0,
    in_bytes: 0,
    replicas,
    elr: 0,
    partition_epoch: 1,
    min_isr: 2,
    in_offsets: 0,
    adding: 0,
    positions_epoch: 1,
    topic: "orders",
    ...change,
  });
}

function clusterHealth(partitions: readonly Row[], nodes: readonly Row[]): ClusterHealth {
  const placements = partitions.map((row) => [placementOfRow(row), 1] as const);
  return {
    ...countPartitions(placements, unavailableNodes(nodes)),
    firstOffline: "orders",
    firstBelowMinIsr: "orders",
  };
}

function evaluate(nodes: readonly Row[], partitions: readonly Row[], hasQuorum = true) {
  return evaluateCluster({
    nodes,
    health: clusterHealth(partitions, nodes),
    quorum: { has: hasQuorum, voters: [1, 2, 3] },
    nowMs: NOW,
  });
}

describe("cluster health", () => {
  test("the cluster is healthy", () => {
    const output = evaluate([node(1), node(2), node(3)], [partition(0, 1, [1, 2, 3])]);
    expect(output).toEqual({
      level: "ok",
      text: "Healthy: all 3 brokers are online, 1 partition is fully replicated",
      causes: [],
    });
  });

  test("HF32 an unfit broker is named although all replicas are in sync, unless it is down", () => {
    const statusWith = (third: Row, unfit = [3]) => {
      const nodes = [node(1), node(2), third];
      const health = clusterHealth([partition(0, 1, [1, 2], { replicas: [1, 2] })], nodes);
      return evaluateCluster({ nodes, health, quorum: { has: true, voters: [1, 2, 3] }, unfit, nowMs: NOW });
    };
    expect(statusWith(node(3))).toMatchObject({
      level: "warning",
      text: "Writable; broker 3 is not fit to lead",
      causes: [{ link: "/brokers/3" }],
    });
    expect(statusWith(node(3), [1, 2, 3]).text).toBe("Writable; brokers 1, 2 and 3 are not fit to lead");
    expect(statusWith(node(3, { state: "down" })).text).toBe("Writable; broker 3 has been down for 41 s");
  });

  test("a partition with a single replica is healthy, but not fully replicated", () => {
    const single = (p: number) => partition(p, 1, [1], { replicas: [1], min_isr: 1 });
    expect(evaluate([node(1)], [single(0), single(1)])).toEqual({
      level: "ok",
      text: "Healthy: the broker is online, 2 partitions have a single replica",
      causes: [],
    });
    expect(evaluate([node(1), node(2), node(3)], [single(0), partition(1, 1, [1, 2, 3])]).text).toBe(
      "Healthy: all 3 brokers are online, 1 partition is fully replicated, 1 partition has a single replica",
    );
  });

  test.each([
    [[false], "warning", "1 topic may have lost records"],
    [[true, false], "critical", "1 topic lost records, and 1 more may have"],
  ])("a cluster with losses that are certain: %j is not healthy", (certain, level, text) => {
    const nodes = [node(1)];
    const health = clusterHealth([partition(0, 1, [1, 2, 3])], nodes);
    const losses = certain.map((isCertain, at) => ({ topic: `t${at}`, isCertain }));
    expect(evaluateCluster({ nodes, health, losses, quorum: { has: true, voters: [1] }, nowMs: NOW })).toMatchObject({
      level,
      text: `The broker is online, 1 partition is fully replicated. ${text}`,
      causes: [{ kind: "data-loss" }],
    });
  });

  test.each([
    [[1, 2, 3], [1, 2, 3], "Healthy: all 3 brokers are online, 1 partition is fully replicated"],
    [[1, 3], [1, 3], "Writable; 1 partition is under-replicated because broker 2 is catching up"],
    [[1, 2, 3], [1, 3], "Writable; 2 internal partitions are under-replicated because broker 2 is catching up"],
  ])("internal partitions count only if no others are affected: ISR %j, internal %j", (isr, internalIsr, text) => {
    const nodes = [node(1), node(2), node(3)];
    const rows = [0, 1].map((p) => partition(p, 1, internalIsr));
    const [health, internal] = [clusterHealth([...rows, partition(0, 1, isr)], nodes), clusterHealth(rows, nodes)];
    expect(evaluateCluster({ nodes, health, internal, quorum: { has: true, voters: [1] }, nowMs: NOW }).text).toBe(
      text,
    );
  });

  test("a broker is down", () => {
    const rows = [0, 1, 2].map((p) => partition(p, 1, [1, 3]));
    const output = evaluate([node(1), node(2, { state: "down" }), node(3)], rows);
    expect(output.level).toBe("warning");
    expect(output.text).toBe("Writable; 3 partitions are under-replicated because broker 2 has been down for 41 s");
    expect(output.causes.map((cause) => [cause.kind, cause.link])).toEqual([
      ["under-replicated", "/topics"],
      ["node", "/brokers/2"],
    ]);
  });

  test("a replica on an online broker is catching up", () => {
    const output = evaluate([node(1), node(2), node(3)], [partition(0, 1, [1, 3])]);
    expect(output.text).toBe("Writable; 1 partition is under-replicated because broker 2 is catching up");
    expect(output.causes.map((cause) => cause.kind)).toEqual(["under-replicated", "catching-up"]);
  });

  test("too few in-sync replicas for acks=all", () => {
    const nodes = [node(1), node(2, { state: "frozen" }), node(3, { state: "down" })];
    const output = evaluate(nodes, [partition(0, 1, [1])]);
    expect(evaluate(nodes.toReversed(), [partition(0, 1, [1])]).text).toBe(output.text);
    expect(output.level).toBe("critical");
    expect(output.text).toBe(
      "Writes with acks=all are rejected on 1 partition: fewer in-sync replicas than min.insync.replicas because broker 2 has been frozen for 41 s and broker 3 has been down for 41 s",
    );
    expect(output.causes[0]).toMatchObject({ kind: "below-min-isr", link: "/topics/orders" });
  });

  test("a partition has no leader", () => {
    const output = evaluate([node(1), node(2, { state: "down" }), node(3)], [partition(0, -1, [2])]);
    expect(output.text).toMatch(/^1 partition is offline because broker 2 has been down for 41 s/);
    expect(output.level).toBe("critical");
  });

  test("a partition whose leader's process has exited is offline, regardless of the metadata", () => {
    expect(clusterHealth([partition(0, 2, [1, 2, 3])], [node(2, { state: "down" })]).offline).toBe(1);
  });

  test("the quorum is lost", () => {
    const output = evaluate(
      [node(1), node(2, { state: "down" }), node(3, { state: "down" })],
      [partition(0, 1, [1, 2, 3])],
      false,
    );
    expect(output.level).toBe("critical");
    expect(output.text).toMatch(
      /^No controller quorum because broker 2 has been down for 41 s and broker 3 has been down for 41 s: no elections/,
    );
  });

  test("CH1 without a quorum, reads continue only if a leader is alive", () => {
    const textOf = (leader: number, ...nodes: Row[]) => evaluate(nodes, [partition(0, leader, [1, 2, 3])], false).text;
    const down = node(1, { state: "down" });
    expect(textOf(1, down)).toMatch(/; no broker is running, so all reads and writes fail$/);
    expect(textOf(1, down, node(2))).toMatch(/; every partition is offline/);
    expect(textOf(2, down, node(2))).toMatch(/; reads continue/);
  });

  test("only a dedicated controller is down", () => {
    const output = evaluate([node(1), node(101, { roles: ["controller"], state: "down" })], []);
    expect(output.text).toBe("Writable; controller 101 has been down for 41 s");
    expect(output.causes[0]!.link).toBe("/quorum");
  });
});

test.each([
  [-5, "0 s"],
  [41_000, "41 s"],
  [180_000, "3 min"],
  [7_200_000, "2 h"],
  [172_800_000, "2 d"],
])("%i ms is %s", (ms, text) => {
  expect(durationText(ms)).toBe(text);
});
