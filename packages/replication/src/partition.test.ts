import { Offset, Uuid } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { Disk } from "../test/disk.ts";
import { makeBatch, makeMarker } from "../test/test-batch.ts";
import type { ReplicationEffect } from "./partition.ts";
import { Partition } from "./partition.ts";
import { DEFAULT_REPLICATION_SETTINGS as settings } from "./settings.ts";

const TOPIC = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");

test("P22 a removed partition never applies its deferred assignment", () => {
  const descriptor = { topicId: TOPIC, partition: 0, topicName: "t", retentionClass: "d" };
  const log = new Disk(1).open().create({ ...descriptor, key: `${TOPIC}-0` as LogKey });
  const own = { topicId: TOPIC, topicName: "t", index: 0, localId: 1, log, settings, markerBatch: makeMarker };
  const partition = new Partition({ ...own, effects: [] });
  const assignment = { leader: 1, leaderEpoch: 1, partitionEpoch: 1, replicas: [1], isr: [1], elr: [] };
  const view = { minIsr: 1, nowMs: 0, localBrokerEpoch: 7 };
  partition.applyMetadata({ ...assignment, leaderRecoveryState: 0 }, { ...view, liveness: new Map() });
  partition.close();
  partition.updateView({ ...view, liveness: new Map([[1, { epoch: 7, fenced: false, shuttingDown: false }]]) });
  expect(partition.state.role).toBe("offline");
});

test("P1 removing a leader's replica emits a role change, so that its coordinators are notified", () => {
  const descriptor = { topicId: TOPIC, partition: 0, topicName: "t", retentionClass: "d" };
  const log = new Disk(1).open().create({ ...descriptor, key: `${TOPIC}-0` as LogKey });
  const own = { topicId: TOPIC, topicName: "t", index: 0, localId: 1, log, settings, markerBatch: makeMarker };
  const effects: ReplicationEffect[] = [];
  const partition = new Partition({ ...own, effects });
  const assignment = { leader: 1, leaderEpoch: 1, partitionEpoch: 1, replicas: [1], isr: [1], elr: [] };
  partition.applyMetadata({ ...assignment, leaderRecoveryState: 0 }, { minIsr: 1, nowMs: 0, liveness: new Map() });
  effects.length = 0;
  partition.close();
  expect(effects).toMatchObject([{ type: "roleChanged", role: "offline" }]);
});

test("F21 a follower keeps records of the current epoch that its leader has lost, and reports them", () => {
  const descriptor = { topicId: TOPIC, partition: 0, topicName: "t", retentionClass: "d" };
  const log = new Disk(1).open().create({ ...descriptor, key: `${TOPIC}-0` as LogKey });
  for (const baseOffset of [0, 1]) log.append(makeBatch({ value: 1, baseOffset, leaderEpoch: 4 }));
  const own = { topicId: TOPIC, topicName: "t", index: 0, localId: 1, log, settings, markerBatch: makeMarker };
  const effects: ReplicationEffect[] = [];
  const partition = new Partition({ ...own, effects });
  const assignment = { leader: 2, leaderEpoch: 4, partitionEpoch: 4, replicas: [1, 2], isr: [1, 2], elr: [] };
  partition.applyMetadata({ ...assignment, leaderRecoveryState: 0 }, { minIsr: 2, nowMs: 0, liveness: new Map() });
  const divergingEpoch = { epoch: 4, endOffset: Offset(1) };
  const response = { error: "NONE", highWatermark: 1, logStartOffset: 0, divergingEpoch, records: null } as const;
  expect(partition.onFetchResponse(response, partition.nextFetch()!, () => true).kind).toBe("failed");
  expect([log.logEndOffset, effects.at(-1)]).toMatchObject([2, { type: "failed", fromOffset: 1 }]);
});
