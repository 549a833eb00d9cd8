/**
 * A test consumer for the classic protocol that behaves like client libraries, with eager or cooperative rebalancing.
 */
import { invariant } from "@vitrine/core";
import type { JoinGroupResponse } from "@vitrine/protocol/types";
import type { Token } from "../../src/group/coordinator-types.ts";
import {
  readEmbeddedAssignment,
  readEmbeddedSubscription,
  writeEmbeddedAssignment,
  type TopicAndPartitions,
} from "../../src/group/embedded-protocol.ts";
import type { ConsumerTest } from "./consumers.ts";
import { errorOf } from "./test-group.ts";

export class ClassicConsumer {
  readonly topics: readonly string[];
  readonly isCooperative: boolean;
  readonly instanceId: string | null;
  memberId = "";
  generation = -1;
  owned: readonly TopicAndPartitions[] = [];
  error = "NONE";
  /** Set by the JoinGroup response. Only a leader watches for topic changes. */
  leads = false;
  #join: Token | null = null;
  #sync: Token | null = null;
  #mustJoin = true;
  readonly #test: ConsumerTest;

  constructor(test: ConsumerTest, topics: readonly string[], isCooperative: boolean, instanceId: string | null = null) {
    this.#test = test;
    this.topics = topics;
    this.isCooperative = isCooperative;
    this.instanceId = instanceId;
  }

  /** Sends the next JoinGroup, SyncGroup or Heartbeat, unless a request is pending. */
  sendNext(): void {
    this.take();
    if (this.#join !== null || this.#sync !== null) return;
    if (this.#mustJoin) {
      if (!this.isCooperative) this.owned = [];
      const protocols = [{ name: "range", metadata: subscriptionOf(this.topics, this.owned) }];
      this.#join = this.#test.join(this.memberId, { protocols, groupInstanceId: this.instanceId });
    } else {
      this.error = this.#test.heartbeat(this.memberId, this.generation, this.instanceId);
      if (this.error === "REBALANCE_IN_PROGRESS") this.#mustJoin = true;
      else if (this.error !== "NONE") this.#forget();
    }
    this.take();
  }

  /** Handles the responses that have arrived. */
  take(): void {
    if (this.#join !== null) {
      const reply = this.#test.joined(this.#join);
      if (reply) this.#joined(reply);
    }
    if (this.#sync === null) return;
    const reply = this.#test.synced(this.#sync);
    if (!reply) return;
    this.#sync = null;
    this.error = errorOf(reply);
    if (this.error !== "NONE") return this.#forget();
    const assignment = readEmbeddedAssignment(reply.assignment);
    invariant(assignment, "the assignment cannot be read");
    const before = this.has;
    this.owned = assignment.assigned;
    // A member that revoked partitions rejoins, so that they can be reassigned.
    this.#mustJoin = this.isCooperative && before.some((partition) => !this.has.includes(partition));
  }

  leave(): void {
    if (this.memberId !== "") this.#test.leave({ memberId: this.memberId });
    this.#forget();
    this.memberId = "";
  }

  get has(): string[] {
    return this.owned.flatMap(({ topic, partitions }) => partitions.map((partition) => `${topic}:${partition}`));
  }

  #joined(reply: JoinGroupResponse): void {
    this.#join = null;
    this.error = errorOf(reply);
    if (this.error === "MEMBER_ID_REQUIRED") this.memberId = reply.memberId;
    else if (this.error !== "NONE") this.#forget();
    else {
      this.#mustJoin = false;
      this.memberId = reply.memberId;
      this.leads = reply.leader === reply.memberId;
      this.generation = reply.generationId;
      this.#sync = this.#test.send<"syncGroup">({
        type: "syncGroup",
        request: {
          groupId: this.#test.groupId,
          memberId: this.memberId,
          generationId: this.generation,
          groupInstanceId: this.instanceId,
          protocolType: "consumer",
          protocolName: "range",
          assignments: this.#assign(reply),
        },
      });
    }
  }

  /** The leader divides each topic among its subscribers. */
  #assign({ members }: JoinGroupResponse) {
    const shares = members.map(({ memberId, metadata }) => {
      const topics = readEmbeddedSubscription(metadata)!.topics;
      const assigned = topics.flatMap((topic): TopicAndPartitions[] => {
        const readers = members.filter((other) => readEmbeddedSubscription(other.metadata)!.topics.includes(topic));
        const at = readers.findIndex((other) => other.memberId === memberId);
        const count = this.#test.topics.topic(topic)?.partitionCount ?? 0;
        const partitions = Array.from({ length: count }, (_, i) => i).filter((i) => i % readers.length === at);
        return partitions.length > 0 ? [{ topic, partitions }] : [];
      });
      return { memberId, assignment: writeEmbeddedAssignment(assigned, 1) };
    });
    return shares;
  }

  #forget(): void {
    if (this.error === "UNKNOWN_MEMBER_ID") this.memberId = "";
    this.generation = -1;
    this.owned = [];
    this.#mustJoin = true;
  }
}

/** ConsumerProtocolSubscription, version 1. */
export function subscriptionOf(topics: readonly string[], owned: readonly TopicAndPartitions[]): Uint8Array {
  const parts: number[] = [0, 1];
  const int32 = (value: number) =>
    parts.push((value >> 24) & 255, (value >> 16) & 255, (value >> 8) & 255, value & 255);
  const text = (value: string) => parts.push(0, value.length, ...new TextEncoder().encode(value));
  int32(topics.length);
  topics.forEach(text);
  int32(-1);
  int32(owned.length);
  for (const { topic, partitions } of owned) {
    text(topic);
    int32(partitions.length);
    partitions.forEach(int32);
  }
  return Uint8Array.from(parts);
}
