/**
 * Members for both group protocols that report their assignments. They consume nothing, because the scenario measures
 * only partition ownership.
 */
import { randomUUID } from "node:crypto";
import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { coordinatorCall, MemberDriver } from "@vitrine/kafka-client";
import { ApiKey, newConsumerGroupHeartbeatRequest } from "@vitrine/protocol/types";
import type { Ownership } from "./ownership.ts";

export interface MemberPlace {
  readonly engine: Engine;
  readonly group: string;
  readonly topic: string;
  readonly ownership: Ownership;
  /** So long a member needs to finish what it works on before it gives a partition up. */
  readonly finishMs: number;
}

export interface Member {
  leave(): Promise<void>;
}

/** Shorter than Kafka's for both protocols, so that nobody has to wait for it. */
const HEARTBEAT_MS = 500;
const SESSION_MS = 6_000;
const WAIT_TIMEOUT_MS = 120_000;
const LEAVES = -1;

/** `group.protocol=classic` with the assignor range: before each rebalance it puts everything down. */
export function joinClassic({ engine, group, topic, ownership, finishMs }: MemberPlace): Member {
  const name = randomUUID();
  const numbers = (partitions: readonly { readonly partition: number }[]) =>
    partitions.map(({ partition }) => partition);
  const settings = {
    groupId: group,
    instanceId: null,
    topics: [topic],
    assignors: ["range"] as const,
    sessionTimeoutMs: SESSION_MS,
    heartbeatIntervalMs: HEARTBEAT_MS,
    maxPollIntervalMs: WAIT_TIMEOUT_MS,
  };
  const driver = new MemberDriver(engine, settings, {
    assigned: (partitions, _added, generation) =>
      ownership.assign(name, numbers(partitions), { generation, nowMs: performance.now() }),
    revoke(partitions) {
      ownership.release(name, numbers(partitions), performance.now());
      setTimeout(() => driver.revoked(), partitions.length > 0 ? finishMs : 0);
    },
    lost: (partitions) => ownership.release(name, numbers(partitions), performance.now()),
    ended: () => ownership.releaseAll(name, performance.now()),
  });
  driver.start();
  return {
    async leave() {
      ownership.releaseAll(name, performance.now());
      await driver.leave("the member is restarting");
    },
  };
}

/** `group.protocol=consumer` (KIP-848): the coordinator says what to give up and what to take. */
export function joinConsumer({ engine, group, topic, ownership, finishMs }: MemberPlace): Member {
  const memberId = randomUUID();
  const stopping = new AbortController();
  let epoch = 0;
  let owned: readonly number[] = [];

  const beat = async (memberEpoch: number): Promise<boolean> => {
    const topicId = engine.topic(topic)?.topicId;
    const isNew = memberEpoch === 0;
    const body = newConsumerGroupHeartbeatRequest({
      groupId: group,
      memberId,
      memberEpoch,
      ...(isNew ? { rebalanceTimeoutMs: WAIT_TIMEOUT_MS, subscribedTopicNames: [topic] } : {}),
      topicPartitions: topicId === undefined || owned.length === 0 ? [] : [{ topicId, partitions: [...owned] }],
    });
    const errorOf = ({ errorCode }: { readonly errorCode: number }) => errorCode;
    const answer = await coordinatorCall(engine, group, { apiKey: ApiKey.ConsumerGroupHeartbeat, body, errorOf });
    const { errorCode, memberEpoch: next, assignment } = answer.body;
    if (memberEpoch === LEAVES) return false;
    if (errorCode !== 0) {
      // Another life begins at 0, with nothing in its hands.
      ownership.releaseAll(memberId, performance.now());
      [epoch, owned] = [0, []];
      if (errorFromCode(errorCode).name === "GROUP_MAX_SIZE_REACHED") throw new Error(`group ${group} is full`);
      return false;
    }
    epoch = next;
    if (assignment === null) return false;
    const wanted = assignment.topicPartitions.flatMap(({ partitions }) => partitions);
    const gone = owned.filter((partition) => !wanted.includes(partition));
    if (gone.length > 0) {
      ownership.release(memberId, gone, performance.now());
      await pause(finishMs);
    }
    const changed = wanted.length !== owned.length || wanted.some((partition) => !owned.includes(partition));
    owned = wanted;
    ownership.assign(memberId, owned, { generation: epoch, nowMs: performance.now() });
    return changed;
  };

  const run = async () => {
    while (!stopping.signal.aborted) {
      const changed = await beat(epoch).catch(() => false);
      // What it gave up others wait for.
      if (!changed) await pause(HEARTBEAT_MS);
    }
  };
  const running = run();
  return {
    async leave() {
      stopping.abort();
      await running;
      ownership.releaseAll(memberId, performance.now());
      owned = [];
      await beat(LEAVES).catch(() => false);
    },
  };
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
