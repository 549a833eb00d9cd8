import { ZERO_UUID, type Actor } from "@vitrine/core";
import {
  newAlterClientQuotasRequest,
  newAlterPartitionReassignmentsRequest,
  newCreatePartitionsRequest,
  newCreateTopicsRequest,
  newCreateTopicsRequestCreatableTopic,
  newDeleteTopicsRequest,
  newIncrementalAlterConfigsRequest,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import type { Command } from "../controller-types.ts";
import { sameCluster } from "../image/diff.ts";
import { ACTIONS_MAX } from "../image/image.ts";
import { imageFromSnapshot, snapshotRecords } from "../image/snapshot.ts";
import { CLUSTER_ID, TestCluster } from "../../test/test-cluster.ts";

const TOPIC = 2;
const BROKER = 4;
const by: Actor = { principal: "User:алиса", via: "http", address: "127.0.0.1", software: "curl/8.5.0" };
const audit = { by, timeMs: 1_700_000_000_000 };

/** A cluster with helpers that run audited commands. */
function auditedCluster(brokers = 2) {
  const cluster = TestCluster.of(brokers);
  const run = (command: Command) => cluster.run({ ...command, audit } as never);
  const set = (resourceType: number, resourceName: string, name: string, value: string | null) =>
    run({
      type: "incrementalAlterConfigs",
      request: newIncrementalAlterConfigsRequest({
        resources: [
          { resourceType, resourceName, configs: [{ name, configOperation: value === null ? 1 : 0, value }] },
        ],
      }),
    });
  const changes = () =>
    cluster.image.actions
      .at(-1)!
      .changes.map(({ of, name, field, before, after }) => `${of} ${name} ${field}: ${before} -> ${after}`);
  return { cluster, run, set, changes };
}

function create(name: string, partitions: number, configs: readonly { name: string; value: string }[] = []): Command {
  const topic = newCreateTopicsRequestCreatableTopic({
    name,
    numPartitions: partitions,
    replicationFactor: 1,
    configs: [...configs],
  });
  return { type: "createTopics", request: newCreateTopicsRequest({ topics: [topic] }) };
}

test("M84 an audit entry has the actor, the time, and each change's old and new values", () => {
  const { cluster, run, set, changes } = auditedCluster();
  run(create("orders", 2, [{ name: "retention.ms", value: "5" }]));
  expect(cluster.image.actions).toMatchObject([{ type: "create-topics", by, timeMs: audit.timeMs, more: 0 }]);
  expect(changes()).toEqual(["topic orders partitions: null -> 2", "topic orders retention.ms: null -> 5"]);
  set(TOPIC, "orders", "retention.ms", "7");
  expect(changes()).toEqual(["topic orders retention.ms: 5 -> 7"]);
  run({
    type: "createPartitions",
    request: newCreatePartitionsRequest({ topics: [{ name: "orders", count: 3, assignments: null }] }),
  });
  expect(changes()).toEqual(["topic orders partitions: 2 -> 3"]);
  set(BROKER, "", "log.retention.ms", "9");
  expect(changes()).toEqual(["cluster  log.retention.ms: null -> 9"]);
  run({
    type: "alterClientQuotas",
    request: newAlterClientQuotasRequest({
      entries: [
        {
          entity: [{ entityType: "user", entityName: null }],
          ops: [{ key: "producer_byte_rate", value: 1_000, remove: false }],
        },
      ],
    }),
  });
  expect(changes()).toEqual(["quota user (default) producer_byte_rate: null -> 1000"]);
  run({
    type: "deleteTopics",
    request: newDeleteTopicsRequest({ topics: [{ name: "orders", topicId: ZERO_UUID }] }),
  });
  expect(changes()).toEqual([
    "topic orders partitions: 3 -> null",
    "topic orders replication factor: 1 -> null",
    "topic orders retention.ms: 7 -> null",
  ]);
  const ids = cluster.image.actions.map(({ id }) => id);
  expect(ids).toEqual([...new Set(ids)].toSorted((a, b) => a - b));
});

test("M84 a reassignment is logged with its target replicas", () => {
  const { cluster, run, changes } = auditedCluster(3);
  cluster.createWith("t", [[1, 2]]);
  run({
    type: "alterPartitionReassignments",
    request: newAlterPartitionReassignmentsRequest({
      topics: [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [2, 3] }] }],
    }),
  });
  expect(changes()).toEqual(["topic t replicas of partition 0: 1,2 -> 2,3"]);
});

test("M84 rejected, ineffective and internal commands are not logged", () => {
  const { cluster, run, set } = auditedCluster();
  cluster.run(create("own", 1) as never);
  set(TOPIC, "own", "retention.ms", "not a number");
  set(TOPIC, "own", "retention.ms", null);
  run(create("own", 1));
  expect(cluster.image.actions).toEqual([]);
  const changes = [{ of: "group", name: "g", field: "group", before: "Empty", after: null }];
  run({ type: "noteAction", action: "delete-groups", changes });
  expect(cluster.image.actions).toMatchObject([{ type: "delete-groups", changes }]);
});

test("M85 the latest entries are retained, survive snapshots and contain no secrets", () => {
  const { cluster, run, set, changes } = auditedCluster();
  run(create("wide", 1));
  for (let at = 0; at < ACTIONS_MAX; at++) set(TOPIC, "wide", "retention.ms", String(at));
  expect(cluster.image.actions).toHaveLength(ACTIONS_MAX);
  expect(cluster.image.actions[0]!.type).toBe("alter-configs");
  const { offset, epoch } = cluster.image;
  const loaded = imageFromSnapshot(CLUSTER_ID, snapshotRecords(cluster.image), { offset, epoch });
  expect(sameCluster(loaded, cluster.image)).toBe(true);
  set(BROKER, "", "ssl.keystore.password", "secret");
  set(BROKER, "1", "plugin.token", "secret");
  expect(changes()).toEqual(["broker 1 plugin.token: null -> (hidden)"]);
  expect(JSON.stringify(cluster.image.actions)).not.toContain("secret");
  const many = Array.from({ length: 150 }, (_, at) => ({
    of: "topic",
    name: `t${at}`,
    field: "records",
    before: "1",
    after: "0",
  }));
  run({ type: "noteAction", action: "delete-records", changes: many });
  expect(cluster.image.actions.at(-1)).toMatchObject({ more: 50 });
  expect(cluster.image.actions.at(-1)!.changes).toHaveLength(100);
});

test("M85 one principal cannot displace the entries of all others", () => {
  const { cluster, run } = auditedCluster();
  run(create("kept", 1));
  const { image } = cluster;
  const stored = image.actions[0]!;
  const flood = Array.from({ length: ACTIONS_MAX }, (_, at) => ({
    ...stored,
    id: 100 + at,
    by: { ...by, principal: "User:bob" },
  }));
  const { actions } = imageFromSnapshot(CLUSTER_ID, snapshotRecords({ ...image, actions: [stored, ...flood] }), image);
  expect(actions).toEqual([stored, ...flood.slice(1)]);
});

test("M87 the cluster's name and colour cannot be set for a single broker", () => {
  const { cluster, set } = auditedCluster();
  const codes = (name: string, setting: string, value: string) =>
    (set(BROKER, name, setting, value).reply as { responses: { errorCode: number }[] }).responses[0]!.errorCode;
  expect(codes("", "vitrine.cluster.name", " production ")).toBe(0);
  expect(codes("", "vitrine.cluster.colour", "red")).toBe(0);
  expect(cluster.image.configs.get("broker:")?.get("vitrine.cluster.name")).toBe("production");
  for (const problem of [
    codes("1", "vitrine.cluster.name", "mine"),
    codes("", "vitrine.cluster.name", "x".repeat(61)),
    codes("", "vitrine.cluster.colour", "mauve"),
  ])
    expect(problem).not.toBe(0);
});
