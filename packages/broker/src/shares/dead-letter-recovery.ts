/**
 * Makes partition leaders load the share partitions that have unwritten dead letters (DL7). It runs at the group
 * coordinator, because a new leader does not know which groups consume its partitions.
 */
import type { NodeId } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  ApiKey,
  type DescribeShareGroupOffsetsRequest,
  jsonTag,
  QUEUE_TAG,
  type QueueDescribe,
} from "@vitrine/protocol/types";
import type { Groups } from "../groups/groups.ts";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { PARTITIONS_MAX } from "./share-request.ts";

const INTERVAL_MS = 2_000;
const DESCRIBE: QueueDescribe = { type: "describe", list: null, listMax: 0 };

type DescribedGroup = DescribeShareGroupOffsetsRequest["groups"][number];

export class DeadLetterRecovery implements BrokerPart {
  readonly #runtime: Runtime;
  readonly #calls: BrokerCalls;
  readonly #groups: Groups;
  readonly #image: () => MetadataImage;
  readonly #inFlight = new Set<NodeId>();
  #dueAtMs = Infinity;

  constructor(runtime: Runtime, calls: BrokerCalls, groups: Groups, image: () => MetadataImage) {
    this.#runtime = runtime;
    this.#calls = calls;
    this.#groups = groups;
    this.#image = image;
    groups.onArchiving = () => this.#schedule();
  }

  nextDeadlineMs(): number {
    return this.#dueAtMs;
  }

  tick(): void {
    if (this.#runtime.nowMs < this.#dueAtMs) return;
    this.#dueAtMs = Infinity;
    const byLeader = new Map<NodeId, DescribedGroup[]>();
    for (const { machine } of this.#groups.host.active)
      for (const { groupId, topicId, partition } of machine.archivingSharePartitions()) {
        this.#schedule();
        const topic = this.#image().topicsById.get(topicId);
        const leader = topic?.partitions.get(partition)?.leader ?? -1;
        if (!topic || leader < 0 || this.#inFlight.has(leader)) continue;
        if (!byLeader.has(leader)) byLeader.set(leader, []);
        byLeader.get(leader)!.push({ groupId, topics: [{ topicName: topic.name, partitions: [partition] }] });
      }
    for (const [leader, groups] of byLeader) this.#describe(leader, groups.slice(0, PARTITIONS_MAX));
  }

  #schedule(): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, this.#runtime.nowMs + INTERVAL_MS);
  }

  /** The response waits for a call on the "shares" connection, so using that connection could deadlock two brokers. */
  #describe(leader: NodeId, groups: readonly DescribedGroup[]): void {
    const body = { groups, unknownTags: [jsonTag(QUEUE_TAG, DESCRIBE)] };
    const request = { apiKey: ApiKey.DescribeShareGroupOffsets, body };
    this.#inFlight.add(leader);
    this.#calls.call(leader, "dead-letters", request, () => this.#inFlight.delete(leader));
  }
}
