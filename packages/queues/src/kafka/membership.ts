/**
 * Membership of the share group, without an assignment (QK3). Kafka's leaders cache a group's state while it has
 * sessions, and would ignore a purge or a deletion; a member makes the coordinator reject those.
 */
import { randomBytes } from "node:crypto";
import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { coordinatorCall, fail, groupFailure } from "@vitrine/kafka-client";
import { ApiKey, newShareGroupHeartbeatRequest } from "@vitrine/protocol/types";

/** Member ids have the form of Kafka's UUIDs. Those of one process share this prefix. */
const PROCESS_PREFIX = `http${randomBytes(6).toString("base64url")}`;
const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;

export function isOwnMember(memberId: string): boolean {
  return memberId.startsWith(PROCESS_PREFIX);
}

export class Membership {
  readonly memberId = PROCESS_PREFIX + randomBytes(7).toString("base64url");
  /** The heartbeat interval that the coordinator has set. */
  intervalMs = 5_000;
  readonly #engine: Engine;
  readonly #groupId: string;
  #epoch = JOIN_EPOCH;

  constructor(engine: Engine, groupId: string) {
    this.#engine = engine;
    this.#groupId = groupId;
  }

  /**
   * Subscribing makes the coordinator initialize new partitions. The subscription ends at once, because a partition
   * that is assigned to this member may be assigned to no Kafka client.
   */
  async join(topics: readonly string[]): Promise<void> {
    await this.#send(JOIN_EPOCH, topics);
    await this.heartbeat();
  }

  heartbeat(): Promise<void> {
    return this.#send(this.#epoch, []);
  }

  /** Never rejects. If the request fails, the membership ends with its session timeout. */
  async leave(): Promise<void> {
    if (this.#epoch !== JOIN_EPOCH) await this.#send(LEAVE_EPOCH, null).catch(() => {});
  }

  async #send(memberEpoch: number, subscribedTopicNames: readonly string[] | null): Promise<void> {
    const groupId = this.#groupId;
    const { body } = await coordinatorCall(this.#engine, groupId, {
      apiKey: ApiKey.ShareGroupHeartbeat,
      body: newShareGroupHeartbeatRequest({ groupId, memberId: this.memberId, memberEpoch, subscribedTopicNames }),
      errorOf: ({ errorCode }) => errorCode,
    });
    if (body.errorCode !== 0) fail(groupFailure(errorFromCode(body.errorCode).name, groupId));
    this.#epoch = body.memberEpoch;
    this.intervalMs = body.heartbeatIntervalMs;
  }
}
