import type { Actor } from "@vitrine/core";
import { auditEntryRequest } from "../src/controller/audit-entries.ts";
import {
  ApiKey,
  jsonTag,
  newDeleteRecordsRequest,
  newIncrementalAlterConfigsRequest,
  newListOffsetsRequest,
  RETENTION_TAG,
  tagJson,
} from "@vitrine/protocol/types";
import { beforeAll, expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const BORN_MS = 1_700_000_000_000;
const TOPIC = 2;

let cluster: SmallCluster;
let client: TestClient;
beforeAll(() => {
  cluster = new SmallCluster();
  client = new TestClient(cluster);
});

const actions = () => cluster.broker(1).image.actions;

function setRetention(to: number, value: string, listener: "client" | "peer" = "client"): void {
  const configs = [{ name: "retention.ms", configOperation: 0, value }];
  const resources = [{ resourceType: TOPIC, resourceName: "t", configs }];
  client.call(to, ApiKey.IncrementalAlterConfigs, 1, newIncrementalAlterConfigsRequest({ resources }), listener);
}

test("B92 clients' changes are audited whichever broker receives them, and nodes' own requests are not", () => {
  client.createTopic("t");
  const bystander = [1, 2, 3].find((id) => id !== cluster.controllerId)!;
  for (const to of [cluster.controllerId, bystander]) setRetention(to, String(90_000 + to));
  setRetention(cluster.controllerId, "100000", "peer");
  cluster.until(() => actions().length === 3, "every broker to apply the change");
  const by = { principal: "User:ANONYMOUS", via: "kafka", address: "test", software: "test" };
  expect(actions().map((action) => [action.type, action.by])).toEqual([
    ["create-topics", by],
    ["alter-configs", by],
    ["alter-configs", by],
  ]);
  expect(actions().at(-1)!.changes).toEqual([
    {
      of: "topic",
      name: "t",
      field: "retention.ms",
      before: String(90_000 + cluster.controllerId),
      after: String(90_000 + bystander),
    },
  ]);
});

test("B92 DeleteRecords is audited, except on repartition topics", () => {
  const before = actions().length;
  client.createTopic("count-repartition");
  for (const name of ["t", "count-repartition"]) {
    client.produce(name, [{ key: null, value: new Uint8Array(1), timestampMs: BORN_MS }]);
    const topics = [{ name, partitions: [{ partitionIndex: 0, offset: -1 }] }];
    client.call(client.leaderOf(name), ApiKey.DeleteRecords, 2, newDeleteRecordsRequest({ topics, timeoutMs: 2_000 }));
  }
  cluster.pass(1_000);
  expect(actions().slice(before + 1)).toMatchObject([
    { type: "delete-records", changes: [{ name: "t", field: "log start of partition 0", before: "0", after: "1" }] },
  ]);
});

test("B92 an in-process caller can write an audit entry, and a client cannot", () => {
  const before = actions().length;
  const changes = [{ of: "group", name: "g", field: "group", before: "empty", after: null }];
  const note = auditEntryRequest({ action: "delete-groups", changes });
  const actor: Actor = { principal: "User:ANONYMOUS", via: "console", address: "10.0.0.7", software: "Ünicode/1" };
  for (const id of [1, 2, 3]) {
    client.call(id, ApiKey.IncrementalAlterConfigs, 1, note);
    cluster.broker(id).callController(ApiKey.IncrementalAlterConfigs, note, 1_000, () => {}, { actor });
  }
  cluster.pass(1_000);
  expect(actions().slice(before)).toMatchObject([1, 2, 3].map(() => ({ type: "delete-groups", by: actor, changes })));
});

test("B92 the audit log survives a controller failure and a restart", () => {
  const entries = actions();
  const { controllerId } = cluster;
  cluster.kill(controllerId);
  cluster.until(() => cluster.controllerId !== controllerId && cluster.controllerId >= 0, "the next controller");
  cluster.restart(controllerId);
  cluster.until(() => cluster.broker(controllerId).isReady, "the old one to be back");
  expect(cluster.broker(controllerId).image.actions).toEqual(entries);
});

test("B93 a retention preview is exact to the batch and deletes nothing", () => {
  client.createTopic("old", { configs: { "retention.ms": "-1" } });
  for (const ageMs of [90_000, 80_000, 10_000])
    client.produce("old", [{ key: null, value: new Uint8Array(100), timestampMs: BORN_MS - ageMs }]);
  const sizeBytes = client.logOf("old").sizeBytes;
  const send = (changes: readonly (readonly [string, string | null])[]) => {
    const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp: -2 }];
    const request = newListOffsetsRequest({
      replicaId: -1,
      topics: [{ name: "old", partitions }],
      unknownTags: [jsonTag(RETENTION_TAG, changes)],
    });
    const row = client.call(client.leaderOf("old"), ApiKey.ListOffsets, 11, request).topics[0]!.partitions[0]!;
    return [row.offset, tagJson(row, RETENTION_TAG)];
  };
  const third = sizeBytes / 3;
  expect(send([["retention.ms", "60000"]])).toEqual([2, { log_start: 0, bytes: 2 * third }]);
  expect(send([["retention.ms", "85000"]])).toEqual([1, { log_start: 0, bytes: third }]);
  expect(send([["retention.bytes", String(third)]])).toEqual([2, { log_start: 0, bytes: 2 * third }]);
  expect(send([["retention.ms", null]])).toEqual([0, { log_start: 0, bytes: 0 }]);
  expect(
    send([
      ["retention.ms", "1"],
      ["cleanup.policy", "compact"],
    ]),
  ).toEqual([0, { log_start: 0, bytes: 0 }]);
  cluster.pass(60_000);
  expect(client.logOf("old").logStartOffset).toBe(0);
});
