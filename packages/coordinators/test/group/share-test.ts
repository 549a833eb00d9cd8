/** A test coordinator that receives the requests of share group members, partition leaders and administrators. */
import type { ErrorName } from "@vitrine/core";
import {
  newShareGroupHeartbeatRequest,
  shareStateOf,
  shareStateWrite,
  type ShareGroupHeartbeatRequest,
  type ShareState,
  type ShareStateRange,
} from "@vitrine/protocol/types";
import type { ReplyOf, Token } from "../../src/group/coordinator-types.ts";
import { TestTopics } from "./consumers.ts";
import { errorOf, TestGroup } from "./test-group.ts";

export const CLIENT = { clientId: "c", clientHost: "/h", apiVersion: 9 };

export function range(firstOffset: number, lastOffset = firstOffset, fields: Partial<ShareStateRange> = {}) {
  const complete = { state: "complete", deliveryCount: 0, availableAtMs: 0, reason: null } as const;
  return { firstOffset, lastOffset, ...complete, ...fields };
}

export function delayed(offset: number): ShareStateRange {
  return range(offset, offset, { state: "available", deliveryCount: 1, availableAtMs: 1_000 + offset });
}

/** The update that follows a state. */
export function next(state: ShareState, fields: Partial<ShareState> = {}): ShareState {
  return { ...state, sequence: state.sequence + 1, ranges: [], ...fields };
}

/** The topic `t` has two partitions. */
export class ShareTest extends TestGroup {
  readonly topics: TestTopics;

  constructor(topics = new TestTopics()) {
    super({}, { cluster: topics });
    this.topics = topics;
    topics.set("t", 2);
  }

  sendBeat(memberId: string, memberEpoch: number, fields: Partial<ShareGroupHeartbeatRequest> = {}): Token {
    const { groupId } = this;
    const subscribedTopicNames = memberEpoch === 0 ? ["t"] : null;
    const request = newShareGroupHeartbeatRequest({ groupId, memberId, memberEpoch, subscribedTopicNames, ...fields });
    return this.send({ type: "shareGroupHeartbeat", request, client: CLIENT });
  }

  /** `3: t0 t1` is epoch 3 with two partitions. `3` has no assignment. Otherwise the error's name. */
  beat(...args: Parameters<ShareTest["sendBeat"]>): string {
    const response = this.responseTo<ReplyOf<"shareGroupHeartbeat">>(this.sendBeat(...args))!;
    if (response.errorCode !== 0) return errorOf(response);
    const assigned = response.assignment?.topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => ` ${this.topics.topicById(topicId)?.name}${partition}`),
    );
    return assigned ? `${response.memberEpoch}:${assigned.join("")}` : String(response.memberEpoch);
  }

  describe() {
    return this.call<"describeShareGroup">({ type: "describeShareGroup", groupId: this.groupId });
  }

  /** The start offsets of partitions 0, 1, and so on. Returns the first error. */
  alter(startOffsets: readonly number[], topicName = "t"): ErrorName {
    const partitions = startOffsets.map((startOffset, partitionIndex) => ({ partitionIndex, startOffset }));
    const request = { groupId: this.groupId, topics: [{ topicName, partitions }] };
    const response = this.call<"alterShareOffsets">({ type: "alterShareOffsets", request });
    return errorOf(response.responses[0]?.partitions.find(({ errorCode }) => errorCode !== 0) ?? response);
  }

  deleteTopicOffsets(topicName = "t"): ErrorName {
    const request = { groupId: this.groupId, topics: [{ topicName }] };
    const response = this.call<"deleteShareOffsets">({ type: "deleteShareOffsets", request });
    return errorOf(response.responses[0] ?? response);
  }

  deleteShareGroup(): ErrorName {
    return errorOf(this.responseTo<ReplyOf<"deleteGroups">>(this.deleteGroup())![0]!);
  }

  startOffsets(): number[] {
    const group = { groupId: this.groupId, topics: null };
    const topics = this.call<"describeShareOffsets">({ type: "describeShareOffsets", group });
    if (typeof topics === "string") throw new Error(topics);
    return topics.flatMap(({ partitions }) => partitions.map(({ startOffset }) => startOffset));
  }

  sendRead(leaderEpoch = 0): Token {
    const topics = [{ topicId: this.topics.topic("t")!.id, partitions: [{ partition: 0, leaderEpoch }] }];
    return this.send({ type: "readShareState", request: { groupId: this.groupId, topics } });
  }

  read(leaderEpoch = 0): ShareState {
    const { results } = this.responseTo<ReplyOf<"readShareState">>(this.sendRead(leaderEpoch))!;
    return shareStateOf(results[0]!.partitions[0]!)!;
  }

  sendWrite(update: ShareState, leaderEpoch = 0): Token {
    const topics = [{ topicId: this.topics.topic("t")!.id, partitions: [shareStateWrite(0, leaderEpoch, update)] }];
    return this.send({ type: "writeShareState", request: { groupId: this.groupId, topics } });
  }

  write(update: ShareState, leaderEpoch = 0): ErrorName | null {
    return this.outcome(this.sendWrite(update, leaderEpoch));
  }

  /** The result of a read or write; null while it is pending. */
  outcome(token: Token): ErrorName | null {
    const response = this.responseTo<ReplyOf<"writeShareState">>(token);
    return response && errorOf(response.results[0]!.partitions[0]!);
  }
}
