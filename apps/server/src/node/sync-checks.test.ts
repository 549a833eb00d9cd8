import { type HostFault, Offset, ZERO_UUID } from "@vitrine/core";
import type { BrokerInfo, PartitionInfo } from "@vitrine/kafka-client/engine";
import { newDescribeQuorumResponsePartitionData, newDescribeQuorumResponseReplicaState } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { syncChecks } from "./sync-checks.ts";

const NOW_MS = 1_000_000;
const IDS = [1, 2, 3];

interface Change {
  readonly partition?: Partial<PartitionInfo>;
  readonly third?: Partial<BrokerInfo>;
  readonly position?: { offset?: number; epoch?: number };
  /** For each voter; null if no controller responds. */
  readonly caughtUpMs?: number[] | null;
}

const withFault = (fault: HostFault) => ({ fitness: { faults: [fault], peerAddress: "c:9192" } });

/** The failing checks on broker 1. */
function failing({ partition, third, position, caughtUpMs = [NOW_MS, NOW_MS - 500, NOW_MS - 500] }: Change) {
  const healthy = { partition: 0, leader: 2, leaderEpoch: 0, partitionEpoch: 0, replicas: IDS, isr: IDS, elr: [] };
  const topic = { topicId: ZERO_UUID, name: "t", internal: true, config: new Map(), minInsyncReplicas: 2 };
  const address = { epoch: 0, host: "", kafkaPort: 0, peerPort: 0, httpPort: 0, rack: null };
  const currentVoters = caughtUpMs?.map((lastCaughtUpTimestamp, at) =>
    newDescribeQuorumResponseReplicaState({ replicaId: at + 1, lastFetchTimestamp: NOW_MS, lastCaughtUpTimestamp }),
  );
  const { broker, cluster } = syncChecks(
    {
      selfId: 1,
      brokers: () =>
        IDS.map((id) => ({ id, ...address, fenced: false, inControlledShutdown: false, ...(id === 3 && third) })),
      topics: () => [{ ...topic, partitions: [{ ...healthy, ...partition }] }],
      metadataPosition: () => ({ offset: Offset(position?.offset ?? 10), epoch: position?.epoch ?? 2 }),
    },
    currentVoters ? newDescribeQuorumResponsePartitionData({ highWatermark: 10, leaderEpoch: 2, currentVoters }) : null,
  );
  return [broker, cluster].map((checks) => checks.flatMap(({ ok, name }) => (ok ? [] : [name])).join());
}

test.each<[string, Change, string, string]>([
  ["a healthy cluster", {}, "", ""],
  ["HF30 an unfit broker", { third: withFault({ reason: "clock", aheadMs: 3_600_000 }) }, "", "fitness"],
  ["HF30 a broker that waits for its restart", { third: withFault({ reason: "installation" }) }, "", ""],
  ["HF30 an unconfirmed clock", { third: withFault({ reason: "clock-unconfirmed", behind: null }) }, "", ""],
  ["this broker outside an ISR", { partition: { isr: [2, 3] } }, "replicas", "replicas"],
  ["another broker outside an ISR", { partition: { isr: [1, 2] } }, "", "replicas"],
  ["an offline partition", { partition: { leader: -1, isr: [] } }, "", "replicas"],
  ["a fenced broker", { third: { fenced: true } }, "", "brokers"],
  ["a stopping broker", { third: { inControlledShutdown: true } }, "", "brokers"],
  ["a lagging voter", { caughtUpMs: [NOW_MS, NOW_MS, NOW_MS - 2_001] }, "", "voters"],
  ["a voter that never caught up", { caughtUpMs: [NOW_MS, NOW_MS, -1] }, "", "voters"],
  ["no controller", { caughtUpMs: null }, "controller", "controller"],
  ["outdated metadata", { position: { offset: 9 } }, "controller", "controller"],
  ["metadata of an earlier controller", { position: { epoch: 1 } }, "controller", "controller"],
  ["two voters", { caughtUpMs: [NOW_MS, NOW_MS] }, "", "redundancy"],
  ["no spare replica", { partition: { replicas: [1, 2], isr: [1, 2] } }, "", "redundancy"],
])("CM12 the checks with %s", (_name, change, broker, cluster) => {
  expect(failing(change)).toEqual([broker, cluster]);
});
