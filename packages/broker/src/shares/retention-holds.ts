/**
 * Limits `retention.ms` and compaction to the records that no queue still needs: its unfinished jobs, and its dead
 * letters (SH52, SH53). Both begin at an offset that a group coordinator has committed, so every replica gets the same
 * limit, also after a restart or a leader change, and no share partition has to be loaded for it.
 */
import { errorCode, isInternalTopic, type NodeId, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  ApiKey,
  type DescribeShareGroupOffsetsResponse,
  jsonTag,
  newOffsetFetchRequest,
  newOffsetFetchRequestOffsetFetchRequestGroup,
  type OffsetFetchResponse,
  QUEUE_TAG,
  type QueueSkipLag,
  redriveGroup,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { Purgatory } from "../runtime/purgatory.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { findDeadLetter } from "./dead-letter-reads.ts";
import { hasQueueConfigs, servesShareGroups, type ShareGroupSettings } from "./group-settings.ts";
import type { HostedShare } from "./hosted-share.ts";

const GROUP_PREFIX = "group:";
const SKIP_LAG: QueueSkipLag = { type: "skip_lag" };
/** One query serves the partitions that are checked within this time. */
const CACHE_MS = 1_000;
/** A preview must end before its client's timeout. */
const PREVIEW_WAIT_MS = 1_500;

interface Dependencies {
  readonly runtime: Runtime;
  readonly calls: BrokerCalls;
  readonly purgatory: Purgatory;
  readonly image: () => MetadataImage;
  readonly coordinatorOf: (groupId: string) => NodeId | null;
  readonly settingsOf: (groupId: string) => ShareGroupSettings;
  readonly loadedOn: (partition: Partition) => Iterable<HostedShare>;
}

/** The offsets of one group, by topic id and partition. */
type GroupOffsets = ReadonlyMap<Uuid, ReadonlyMap<number, number>>;

/** What one queue needs of one topic. */
interface Need {
  readonly queue: string;
  readonly of: "jobs" | "dead letters";
  /** By partition; null if the coordinator did not respond. */
  readonly offsets: ReadonlyMap<number, number> | null;
}

interface Needs {
  readonly byTopic: ReadonlyMap<Uuid, readonly Need[]>;
  /** A queue whose topics are not known, so that it may need any. */
  readonly unknownQueue: string | null;
}

/** `reason` explains an offset below the requested one. */
type OnLimit = (offset: number, reason: string) => void;

export class RetentionHolds {
  readonly #dependencies: Dependencies;
  #cached: { readonly needs: Needs; readonly untilMs: number; readonly configs: unknown } | null = null;
  /** Bounded by the checks that retention and the cleaner run at once, and by the previews in progress. */
  readonly #waiting = new Set<(needs: Needs) => void>();
  #isQuerying = false;
  /** The topics of each queue that had any at its last successful query. */
  #topicIds = new Map<string, readonly Uuid[]>();

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  /**
   * Calls `onLimit` once, now or later, with the offset up to `upTo` below which records may be removed. With
   * `isFresh`, it covers every job that was redriven before this call (SH57).
   */
  limit(partition: Partition, upTo: number, onLimit: OnLimit, { isFresh = false } = {}): void {
    // The coordinators' own topics must be compacted even while a coordinator is unavailable.
    if (isInternalTopic(partition.topicName)) return onLimit(upTo, "");
    const use = ({ byTopic, unknownQueue }: Needs) => {
      const needs = byTopic.get(partition.topicId) ?? [];
      const queue = unknownQueue ?? needs.find(({ offsets }) => offsets === null)?.queue;
      if (queue !== undefined) onLimit(0, `the state of queue ${queue} is not available`);
      else this.#lowestNeeded(partition, upTo, needs, onLimit);
    };
    const queryAgain = () => {
      this.#cached = null;
      this.#withNeeds(use);
    };
    if (!isFresh) this.#withNeeds(use);
    else if (this.#isQuerying) this.#waiting.add(queryAgain);
    else queryAgain();
  }

  /**
   * Like `limit`, but a queue whose state is not known in time holds nothing, because a preview must not understate a
   * deletion (SH56).
   */
  preview(partition: Partition, upTo: number, onOffset: (offset: number) => void): void {
    const { runtime, purgatory } = this.#dependencies;
    const use = ({ byTopic }: Needs) =>
      this.#lowestNeeded(partition, upTo, byTopic.get(partition.topicId) ?? [], onOffset);
    this.#withNeeds(use);
    if (!this.#waiting.has(use)) return;
    const giveUp = (_nowMs: number, isExpired: boolean) => {
      if (isExpired && this.#waiting.delete(use)) onOffset(upTo);
      return isExpired;
    };
    purgatory.park({ deadlineMs: runtime.nowMs + PREVIEW_WAIT_MS, keys: [], tryComplete: giveUp }, runtime.nowMs);
  }

  #lowestNeeded(partition: Partition, upTo: number, needs: readonly Need[], onLimit: OnLimit): void {
    const { runtime, settingsOf, loadedOn } = this.#dependencies;
    let [lowest, reason] = [upTo, ""];
    const hold = (queue: string, what: string, offset: number) => {
      if (offset < lowest) [lowest, reason] = [offset, `queue ${queue} has ${what} from offset ${offset}`];
    };
    const redriven = new Map<string, number>();
    for (const { queue, of, offsets } of needs) {
      if (offsets === null) continue;
      const offset = offsets.get(partition.index) ?? -1;
      if (of === "dead letters") redriven.set(queue, Math.max(0, offset));
      else if (offset >= 0) hold(queue, "unfinished jobs", offset);
      // A partition that was added to the topic has no start offset before its first receive.
      else if (settingsOf(queue).offsetReset.type === "earliest") hold(queue, "unfinished jobs", 0);
    }
    findDeadLetter(runtime, partition, redriven, lowest, (letter) => {
      if (letter !== null) hold(letter.queue, "dead letters", letter.offset);
      // The leader knows more: a job may have been redriven since the query, and HTTP workers can also lock and delay
      // the records of a group that a Kafka client created.
      for (const { groupId, machine } of loadedOn(partition))
        if (machine) hold(groupId, "unfinished jobs", machine.retainedOffset(lowest));
      onLimit(lowest, reason);
    });
  }

  #withNeeds(use: (needs: Needs) => void): void {
    const { runtime, image } = this.#dependencies;
    const cached = this.#cached;
    if (cached?.configs === image().configs && runtime.nowMs < cached.untilMs) return use(cached.needs);
    this.#waiting.add(use);
    if (this.#isQuerying) return;
    this.#isQuerying = true;
    const queues = [...this.#queueIds()];
    this.#query(queues, (starts, redriven) => {
      const needs = this.#needsOf(starts, redriven);
      // A queue gets its offsets after its configs, so one without topics may have some in a moment.
      const isSettled = starts.values().every(({ size }) => size > 0);
      this.#cached = isSettled ? { needs, untilMs: runtime.nowMs + CACHE_MS, configs: image().configs } : null;
      const waiting = [...this.#waiting];
      this.#waiting.clear();
      this.#isQuerying = false;
      for (const resume of waiting) resume(needs);
    });
  }

  /** The results are by group id, and lack the groups whose coordinators did not respond. */
  #query(
    queues: readonly string[],
    onDone: (starts: Map<string, GroupOffsets>, redriven: Map<string, GroupOffsets>) => void,
  ): void {
    const { calls, image, coordinatorOf, settingsOf } = this.#dependencies;
    const [starts, redriven] = [new Map<string, GroupOffsets>(), new Map<string, GroupOffsets>()];
    let pending = 1;
    const finishOne = () => {
      if (--pending === 0) onDone(starts, redriven);
    };
    const byCoordinator = (groupIds: readonly string[], results: Map<string, GroupOffsets>) => {
      const grouped = Map.groupBy(groupIds, coordinatorOf);
      // The cluster has no groups yet.
      for (const groupId of grouped.get(null) ?? []) results.set(groupId, new Map());
      const reachable = [...grouped].flatMap(([to, ids]) => (to === null || to < 0 ? [] : [{ to, ids }]));
      pending += reachable.length;
      return reachable;
    };
    for (const { to, ids } of byCoordinator(queues, starts)) {
      const groups = ids.map((groupId) => ({ groupId, topics: null, unknownTags: [jsonTag(QUEUE_TAG, SKIP_LAG)] }));
      const request = { apiKey: ApiKey.DescribeShareGroupOffsets, body: { groups } };
      calls.call<DescribeShareGroupOffsetsResponse>(to, "shares", request, (response) => {
        collectOffsets(
          starts,
          response?.groups ?? [],
          (topic) => topic.topicId,
          (row) => row.startOffset,
        );
        finishOne();
      });
    }
    const redriveGroups = queues.filter((queue) => settingsOf(queue).deadLetterTopic !== null).map(redriveGroup);
    for (const { to, ids } of byCoordinator(redriveGroups, redriven)) {
      const groups = ids.map((groupId) => newOffsetFetchRequestOffsetFetchRequestGroup({ groupId, topics: null }));
      const request = { apiKey: ApiKey.OffsetFetch, body: newOffsetFetchRequest({ groups }) };
      calls.call<OffsetFetchResponse>(to, "shares", request, (response) => {
        // The response has no topic ids before version 10.
        const idOf = ({ name }: { readonly name: string }) => image().topicsByName.get(name)?.id ?? ZERO_UUID;
        collectOffsets(redriven, response?.groups ?? [], idOf, (row) => row.committedOffset);
        finishOne();
      });
    }
    finishOne();
  }

  /** Lists the queues again, so that one that was created during the query counts as unknown. */
  #needsOf(starts: ReadonlyMap<string, GroupOffsets>, redriven: ReadonlyMap<string, GroupOffsets>): Needs {
    const { topicsById, topicsByName } = this.#dependencies.image();
    const byTopic = new Map<Uuid, Need[]>();
    const add = (topicId: Uuid, queue: string, of: Need["of"], group: GroupOffsets | undefined) => {
      if (!byTopic.has(topicId)) byTopic.set(topicId, []);
      byTopic.get(topicId)!.push({ queue, of, offsets: group ? (group.get(topicId) ?? new Map()) : null });
    };
    const earlier = this.#topicIds;
    this.#topicIds = new Map();
    let unknownQueue: string | null = null;
    for (const queue of this.#queueIds()) {
      const group = starts.get(queue);
      const topicIds = group ? [...group.keys()] : (earlier.get(queue) ?? []);
      // A queue resumes on a topic that was created again, which has another id.
      if (topicIds.length > 0 && topicIds.every((id) => topicsById.has(id))) this.#topicIds.set(queue, topicIds);
      else if (!group) unknownQueue = queue;
      for (const topicId of topicIds) add(topicId, queue, "jobs", group);
      const deadLetterTopic = topicsByName.get(this.#dependencies.settingsOf(queue).deadLetterTopic ?? "");
      if (deadLetterTopic) add(deadLetterTopic.id, queue, "dead letters", redriven.get(redriveGroup(queue)));
    }
    return { byTopic, unknownQueue };
  }

  *#queueIds(): Iterable<string> {
    const image = this.#dependencies.image();
    if (!servesShareGroups(image)) return;
    for (const [key, own] of image.configs)
      if (key.startsWith(GROUP_PREFIX) && hasQueueConfigs(own)) yield key.slice(GROUP_PREFIX.length);
  }
}

function collectOffsets<Topic extends { readonly partitions: readonly { readonly partitionIndex: number }[] }>(
  results: Map<string, GroupOffsets>,
  groups: readonly { readonly groupId: string; readonly errorCode: number; readonly topics: readonly Topic[] }[],
  idOf: (topic: Topic) => Uuid,
  offsetOf: (row: Topic["partitions"][number]) => number,
): void {
  const offsetsOf = ({ partitions }: Topic) => new Map(partitions.map((row) => [row.partitionIndex, offsetOf(row)]));
  for (const { groupId, errorCode: code, topics } of groups)
    if (code === 0 || code === errorCode("GROUP_ID_NOT_FOUND"))
      results.set(groupId, new Map(topics.map((topic) => [idOf(topic), offsetsOf(topic)])));
}
