/**
 * Members for both group protocols that report their assignments. They consume nothing, because the scenario measures
 * only partition ownership.
 */
import { randomUUID } from "node:crypto";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Consumer, type ConsumerOptions, sleep } from "@vitrine/kafka-client";
import type { Ownership } from "./ownership.ts";

export interface MemberOptions {
  readonly engine: Engine;
  readonly group: string;
  readonly topic: string;
  readonly ownership: Ownership;
  /** The time that a member needs to finish its work before it releases a partition. */
  readonly finishMs: number;
}

export interface Member {
  leave(): Promise<void>;
}

/** The same for both protocols, so that they can be compared, and shorter than Kafka's defaults. */
const HEARTBEAT_MS = 500;
const SESSION_MS = 6_000;

/** `group.protocol=classic` with the range assignor: the member revokes all partitions before each rebalance. */
export function joinClassic(member: MemberOptions): Member {
  return join(member, { assignors: ["range"], sessionTimeoutMs: SESSION_MS });
}

/** `group.protocol=consumer` (KIP-848): the member revokes only the partitions that move. */
export function joinConsumer(member: MemberOptions): Member {
  return join(member, { groupProtocol: "consumer" });
}

function join({ engine, group, topic, ownership, finishMs }: MemberOptions, options: ConsumerOptions): Member {
  const name = randomUUID();
  const numbers = (partitions: readonly { readonly partition: number }[]) =>
    partitions.map(({ partition }) => partition);
  // The member never polls. The scenario ends long before the default poll timeout.
  const consumer = new Consumer(engine, { ...options, groupId: group, heartbeatIntervalMs: HEARTBEAT_MS });
  consumer.subscribe([topic], {
    onAssigned(_added, partitions) {
      const { generation } = consumer.groupMetadata();
      ownership.assign(name, numbers(partitions), { generation, nowMs: performance.now() });
    },
    onRevoked(partitions) {
      ownership.release(name, numbers(partitions), performance.now());
      return sleep(finishMs);
    },
    onLost: (partitions) => ownership.release(name, numbers(partitions), performance.now()),
    onEnded: () => ownership.releaseAll(name, performance.now()),
  });
  return { leave: () => consumer.close("the member is restarting") };
}
