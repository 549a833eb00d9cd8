/** What a hosted member's client knows of each partition. A state machine without I/O; the rules are in SPEC.md. */
import { invariant, isInTopic, type Position, type TopicPartition } from "@vitrine/core";
import type { TopicPosition } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { partitionId } from "@vitrine/kafka-client/group-member";

interface PartitionState {
  readonly topic: string;
  phase: "assigned" | "announced" | "released";
  /** The client may hold offsets from an earlier ownership (HM2). */
  isStale: boolean;
  /** A commit without offsets includes it (HM4). */
  isDelivered: boolean;
  /** The committed offset, or else the one at which it was announced. */
  committed: number;
  /** Lower offsets were delivered in an earlier ownership (HM2). */
  floor: number;
  /** The client's last position. The `Consumer` loses its own when the deletion of a topic revokes the partition. */
  last: Position | null;
  /** Offsets of an earlier topic may still arrive. */
  wasRecreated: boolean;
}

const UNKNOWN = { isStale: false, isDelivered: false, committed: 0, floor: 0, last: null, wasRecreated: false };

export class MemberPartitions {
  readonly #states = new Map<string, PartitionState>();
  readonly #topicOf: (name: string) => TopicInfo | undefined;

  constructor(topicOf: (name: string) => TopicInfo | undefined) {
    this.#topicOf = topicOf;
  }

  get(at: TopicPartition): Readonly<PartitionState> {
    return this.#state(at);
  }

  /** Starts or ends an ownership (HM1). */
  move(partitions: readonly TopicPartition[], phase: "assigned" | "released"): void {
    for (const at of partitions) {
      const state = this.#state(at);
      const isStale = state.isStale || state.phase === "announced";
      this.#states.set(partitionId(at), { ...state, phase, isStale, isDelivered: false });
    }
  }

  announce(at: TopicPartition, start = 0): void {
    const state = this.#state(at);
    invariant(state.phase === "assigned", `${at.topic}-${at.partition} is ${state.phase}, so it cannot be announced`);
    state.phase = "announced";
    state.committed = start;
    state.floor = state.isStale ? start : 0;
    state.isStale = false;
  }

  /** Has no effect once the partition is released, because a fetch or a commit can outlast the ownership. */
  update(at: TopicPartition, change: Partial<Pick<PartitionState, "isStale" | "isDelivered" | "committed">>): void {
    const state = this.#state(at);
    if (state.phase !== "released") Object.assign(state, change);
  }

  /** Records a position that the client is given. If the previous one was in an earlier topic, returns that (HM5). */
  advance(at: TopicPosition): Position | null {
    const [state, { next }] = [this.#states.get(partitionId(at)), at];
    invariant(state !== undefined, "a member has a position in a partition that it was never assigned");
    // After a truncation or a recreation of the topic, higher offsets are invalid.
    state.committed = Math.min(state.committed, next.offset);
    if (next.offset < state.floor) state.floor = 0;
    // A substitute id changes when the brokers are upgraded, although the topic stays the same.
    if (next.topic === undefined || this.#topicOf(at.topic)?.hasSubstituteId) return null;
    const earlier = state.last === null || isInTopic(state.last, next.topic) ? null : state.last;
    state.last = next;
    state.wasRecreated ||= earlier !== null;
    return earlier;
  }

  /** Whether the client's last position in the partition belongs to a topic that no longer exists. */
  isDeleted(at: TopicPartition): boolean {
    const [{ last }, topic] = [this.#state(at), this.#topicOf(at.topic)];
    return last !== null && !topic?.hasSubstituteId && !isInTopic(last, topic?.topicId ?? "");
  }

  retain(topics: ReadonlySet<string>): void {
    for (const state of this.#states.values()) if (!topics.has(state.topic)) state.last = null;
  }

  /** Clients can name any partition, so one that was never assigned is not stored. */
  #state(at: TopicPartition): PartitionState {
    return this.#states.get(partitionId(at)) ?? { ...UNKNOWN, topic: at.topic, phase: "released" };
  }
}
