import { errorCode, Uuid } from "@vitrine/core";
import type { AlterPartitionRequest } from "@vitrine/protocol/types";
import {
  newAlterPartitionResponse,
  newAlterPartitionResponsePartitionData,
  newAlterPartitionResponseTopicData,
} from "@vitrine/protocol/types";
import type { AlterPartitionOutcome, Partition, ReplicationEffect } from "@vitrine/replication";
import { expect, test } from "vitest";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import { IsrChannel } from "./isr-channel.ts";
import type { Runtime } from "../runtime/runtime.ts";

const TOPIC = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");

test("B26 of two queued changes of one partition only the newer is sent, and it gets its own result", () => {
  const requests: AlterPartitionRequest[] = [];
  const responses: ((body: object) => void)[] = [];
  const channel: Pick<ControllerChannel, "call"> = {
    call: (_apiKey, body, _timeoutMs, onResult) => {
      requests.push(body as AlterPartitionRequest);
      responses.push((response) => onResult({ ok: true, body: response }));
    },
  };
  const runtime = { nowMs: 0, config: { nodeId: 1 }, settings: { sessionTimeoutMs: 1_000 } };
  const isrChannel = new IsrChannel(runtime as unknown as Runtime, channel as ControllerChannel, () => 7);
  const outcomes: [number, AlterPartitionOutcome][] = [];
  const partition = {
    state: { role: "leader", isr: { recoveryState: 0 } },
    onAlterPartition: (requestId: number, outcome: AlterPartitionOutcome) => void outcomes.push([requestId, outcome]),
  } as unknown as Partition;
  const change = (
    requestId: number,
    partitionIndex: number,
    partitionEpoch: number,
  ): ReplicationEffect & { type: "alterPartition" } => ({
    type: "alterPartition",
    partition,
    requestId,
    item: {
      topicId: TOPIC,
      partitionIndex,
      leaderEpoch: 0,
      partitionEpoch,
      newIsrWithEpochs: [],
      leaderRecoveryState: 0,
    },
  });

  isrChannel.push(change(1, 1, 5));
  isrChannel.poll();
  // While that request is in flight, metadata invalidates the first change of partition 0, and its leader proposes
  // another.
  isrChannel.push(change(3, 0, 3));
  isrChannel.push(change(4, 0, 4));
  responses[0]!(newAlterPartitionResponse({ errorCode: errorCode("NOT_CONTROLLER") }));
  isrChannel.poll();
  const epochs = requests.map(({ topics }) =>
    topics[0]!.partitions.map((data) => [data.partitionIndex, data.partitionEpoch]),
  );
  expect(epochs).toEqual([[[1, 5]], [[0, 4]]]);
  const error = newAlterPartitionResponsePartitionData({
    partitionIndex: 0,
    errorCode: errorCode("INELIGIBLE_REPLICA"),
  });
  responses[1]!(
    newAlterPartitionResponse({
      topics: [newAlterPartitionResponseTopicData({ topicId: TOPIC, partitions: [error] })],
    }),
  );
  expect(outcomes.at(-1)).toEqual([4, { ok: false, error: "INELIGIBLE_REPLICA" }]);
});
