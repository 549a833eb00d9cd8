/**
 * Mutual exclusion between processes. The holder is the static member of a consumer group (KIP-848), whose coordinator
 * rejects a second member with the same instance id. The lock of a process that has crashed ends with its session.
 */
import { randomUUID } from "node:crypto";
import { errorFromCode, type ErrorName } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, type ConsumerGroupHeartbeatRequest, newConsumerGroupHeartbeatRequest } from "@vitrine/protocol/types";
import { fail } from "../failure.ts";
import { coordinatorCall, groupFailure } from "../requests/coordinator-call.ts";

const INSTANCE_ID = "lock";
const JOIN = { memberEpoch: 0, rebalanceTimeoutMs: 60_000, subscribedTopicNames: [], topicPartitions: [] };
const LEAVE = { memberEpoch: -1 };

export class GroupLock {
  readonly #engine: Engine;
  readonly #groupId: string;
  readonly #memberId = randomUUID();
  #memberEpoch = 0;

  constructor(engine: Engine, groupId: string) {
    this.#engine = engine;
    this.#groupId = groupId;
  }

  /** False if the lock has another holder. */
  async tryAcquire(): Promise<boolean> {
    const error = await this.#heartbeat(JOIN);
    if (error !== "NONE" && error !== "UNRELEASED_INSTANCE_ID") fail(groupFailure(error, this.#groupId));
    return error === "NONE";
  }

  /** Restarts the session timeout, which is 45 seconds by default. False if the lock was lost. */
  async renew(): Promise<boolean> {
    return (await this.#heartbeat({ memberEpoch: this.#memberEpoch })) === "NONE";
  }

  /** Never rejects. Call it also after a failed `tryAcquire`, whose response may have been lost. */
  async release(): Promise<void> {
    await this.#heartbeat(LEAVE).catch(() => undefined);
  }

  async #heartbeat(fields: Partial<ConsumerGroupHeartbeatRequest>): Promise<ErrorName> {
    const member = { groupId: this.#groupId, memberId: this.#memberId, instanceId: INSTANCE_ID };
    const { body } = await coordinatorCall(this.#engine, this.#groupId, {
      apiKey: ApiKey.ConsumerGroupHeartbeat,
      body: newConsumerGroupHeartbeatRequest({ ...member, ...fields }),
      errorOf: ({ errorCode }) => errorCode,
    });
    if (body.errorCode === 0) this.#memberEpoch = body.memberEpoch;
    return errorFromCode(body.errorCode).name;
  }
}
