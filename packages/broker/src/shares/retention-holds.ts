/**
 * Limits `retention.ms` to the records that no queue still needs (SH52, SH53). A leader does not know which groups
 * consume its partitions, so it queries the coordinators of all queues, and loads the share partitions that are behind.
 */
import { errorCode, type NodeId, type Uuid, type Rejection } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  ApiKey,
  type DescribeShareGroupOffsetsResponse,
  jsonTag,
  QUEUE_TAG,
  type QueueSkipLag,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import { OVERDUE_MS_MAX } from "@vitrine/coordinators/share-partition";
import { partitionLogKey } from "../replicas/partitions.ts";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { Purgatory } from "../runtime/purgatory.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { hasQueueConfigs, servesShareGroups } from "./group-settings.ts";
import { HostedShare, nowOf } from "./hosted-share.ts";
import type { TopicIdPartition } from "./share-sessions.ts";

const GROUP_PREFIX = "group:";
const SKIP_LAG: QueueSkipLag = { type: "skip_lag" };
/** One query serves the partitions that are checked within this time. */
const CACHE_MS = 1_000;
/** For loading and scanning one share partition. The next check continues the scan. */
const WAIT_MS = 30_000;
/** For each of a preview's two waits, which must end before its client's timeout. */
const PREVIEW_WAIT_MS = 1_500;
/** An unavailable coordinator can affect every topic, so it must not stop retention until the disks are full. */
const UNKNOWN_MS_MAX = 3_600_000;

interface Dependencies {
  readonly runtime: Runtime;
  readonly calls: BrokerCalls;
  readonly purgatory: Purgatory;
  readonly image: () => MetadataImage;
  readonly coordinatorOf: (groupId: string) => NodeId | null;
  readonly loaded: ReadonlySet<HostedShare>;
  readonly open: (groupId: string, at: TopicIdPartition) => HostedShare | Rejection;
}

interface Consumers {
  /** By log key and group id. */
  readonly startOffsets: Map<string, Map<string, number>>;
  /** The queues whose coordinators did not respond. */
  readonly unavailable: Set<string>;
}

/** `reason` explains an offset below the requested one. */
type OnLimit = (offset: number, reason: string) => void;

export class RetentionHolds {
  readonly #dependencies: Dependencies;
  #cached: { readonly consumers: Consumers; readonly untilMs: number } | null = null;
  /** Bounded by the checks that retention runs at once, and by the previews in progress. */
  readonly #waiting = new Set<(consumers: Consumers) => void>();
  #isQuerying = false;
  /** The topics of each queue that had any at its last successful query. */
  readonly #topicIds = new Map<string, ReadonlySet<Uuid>>();
  readonly #postponed = new WeakMap<Partition, { readonly leaderEpoch: number; readonly sinceMs: number }>();
  readonly #archiving = new WeakMap<HostedShare, { readonly offset: number; readonly sinceMs: number }>();

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  /** Calls `onLimit` once, now or later, with the offset below which records may be deleted during that call. */
  limit(partition: Partition, expiredOffset: number, onLimit: OnLimit): void {
    this.#withConsumers(({ startOffsets, unavailable }) => {
      const isComplete = unavailable.values().every((id) => this.#topicIds.get(id)?.has(partition.topicId) === false);
      const opened = this.#openBehind(partition, expiredOffset, startOffsets);
      const shares = opened.filter((share) => share instanceof HostedShare);
      const tryComplete = (_nowMs: number, isExpired: boolean) => {
        const progress = shares.map((share) => prepare(share, expiredOffset));
        if (!isExpired && progress.includes("pending")) return false;
        const isKnown = isComplete && shares.length === opened.length && shares.every(isLoaded);
        let [offset, reason] = [expiredOffset, ""];
        for (const [index, share] of shares.entries()) {
          const retained = this.#retainedBy(share, expiredOffset, progress[index] === "done");
          if (retained < offset) [offset, reason] = [retained, `queue ${share.groupId} has unfinished jobs there`];
        }
        if (this.#postpones(partition, isKnown)) onLimit(0, "the group coordinator of a queue is unavailable");
        else onLimit(offset, reason);
        return true;
      };
      const { nowMs } = this.#dependencies.runtime;
      if (tryComplete(nowMs, false)) return;
      this.#dependencies.purgatory.park(
        { deadlineMs: nowMs + WAIT_MS, keys: shares.map(({ key }) => key), tryComplete },
        nowMs,
      );
    });
  }

  /**
   * Calls `onOffset` once, with the limit that `limit` would set for unfinished jobs. A queue whose state is not known
   * in time holds nothing here, because a preview must not understate a deletion (SH56).
   */
  preview(partition: Partition, expiredOffset: number, onOffset: (offset: number) => void): void {
    const { runtime, purgatory } = this.#dependencies;
    const use = ({ startOffsets }: Consumers) => {
      const opened = this.#openBehind(partition, expiredOffset, startOffsets);
      const shares = opened.filter((share) => share instanceof HostedShare);
      const tryComplete = (_nowMs: number, isExpired: boolean) => {
        const progress = shares.map((share) => prepare(share, expiredOffset));
        if (!isExpired && progress.includes("pending")) return false;
        let offset = expiredOffset;
        for (const [index, { machine, delays }] of shares.entries()) {
          if (!machine || !delays) continue;
          offset = Math.min(offset, machine.previewRetainedOffset(expiredOffset, nowOf(runtime)));
          if (progress[index] === "full") offset = Math.min(offset, delays.nextOffset);
        }
        onOffset(offset);
        return true;
      };
      const { nowMs } = runtime;
      if (tryComplete(nowMs, false)) return;
      purgatory.park({ deadlineMs: nowMs + PREVIEW_WAIT_MS, keys: shares.map(({ key }) => key), tryComplete }, nowMs);
    };
    this.#withConsumers(use);
    if (!this.#waiting.has(use)) return;
    const giveUp = (_nowMs: number, isExpired: boolean) => {
      if (isExpired && this.#waiting.delete(use)) onOffset(expiredOffset);
      return isExpired;
    };
    purgatory.park({ deadlineMs: runtime.nowMs + PREVIEW_WAIT_MS, keys: [], tryComplete: giveUp }, runtime.nowMs);
  }

  #openBehind(partition: Partition, expiredOffset: number, startOffsets: Consumers["startOffsets"]) {
    const at = { topicId: partition.topicId, partitionIndex: partition.index };
    return [...(startOffsets.get(partition.log.descriptor.key) ?? [])]
      .filter(([, startOffset]) => startOffset < expiredOffset)
      .map(([groupId]) => this.#dependencies.open(groupId, at));
  }

  #postpones(partition: Partition, isKnown: boolean): boolean {
    const { nowMs } = this.#dependencies.runtime;
    const { leaderEpoch } = partition;
    const earlier = this.#postponed.get(partition);
    // An outage during an earlier leadership may have ended long ago.
    const sinceMs = earlier?.leaderEpoch === leaderEpoch ? earlier.sinceMs : nowMs;
    if (isKnown) this.#postponed.delete(partition);
    else this.#postponed.set(partition, { leaderEpoch, sinceMs });
    return !isKnown && nowMs < sinceMs + UNKNOWN_MS_MAX;
  }

  #retainedBy(share: HostedShare, expiredOffset: number, isScanned: boolean): number {
    const { machine, delays } = share;
    if (!machine || !delays) return expiredOffset;
    const now = nowOf(this.#dependencies.runtime);
    const retained = machine.retainedOffset(expiredOffset, now);
    share.changed();
    const offset = machine.archivingOffset;
    if (this.#archiving.get(share)?.offset !== offset) this.#archiving.set(share, { offset, sinceMs: now.nowMs });
    const isStuck = offset < expiredOffset && now.nowMs >= this.#archiving.get(share)!.sinceMs + OVERDUE_MS_MAX;
    return isStuck ? expiredOffset : Math.min(retained, offset, isScanned ? Infinity : delays.nextOffset);
  }

  #withConsumers(use: (consumers: Consumers) => void): void {
    const { runtime, calls, loaded } = this.#dependencies;
    if (this.#cached && runtime.nowMs < this.#cached.untilMs) return use(this.#cached.consumers);
    this.#waiting.add(use);
    if (this.#isQuerying) return;
    this.#isQuerying = true;
    const queueIds = new Set(this.#queueIds());
    const { topicsById } = this.#dependencies.image();
    // A queue resumes on a topic that was created again, which has another id.
    for (const [groupId, topicIds] of this.#topicIds)
      if (!queueIds.has(groupId) || topicIds.values().some((id) => !topicsById.has(id))) this.#topicIds.delete(groupId);
    const consumers: Consumers = { startOffsets: new Map(), unavailable: new Set(queueIds) };
    const add = (key: string, groupId: string, startOffset: number) =>
      consumers.startOffsets.set(
        key,
        (consumers.startOffsets.get(key) ?? new Map<string, number>()).set(groupId, startOffset),
      );
    const byCoordinator = Map.groupBy(queueIds, (groupId) => this.#dependencies.coordinatorOf(groupId));
    if (byCoordinator.delete(null)) consumers.unavailable.clear();
    byCoordinator.delete(-1);
    let pending = byCoordinator.size;
    const finish = () => {
      // HTTP workers can also delay the records of a group that a Kafka client created.
      for (const { partition, groupId, machine } of loaded)
        if (machine) add(partition.log.descriptor.key, groupId, machine.startOffset);
      this.#cached = { consumers, untilMs: runtime.nowMs + CACHE_MS };
      const waiting = [...this.#waiting];
      this.#waiting.clear();
      this.#isQuerying = false;
      for (const resume of waiting) resume(consumers);
    };
    if (pending === 0) return finish();
    for (const [coordinator, groupIds] of byCoordinator) {
      const groups = groupIds.map((groupId) => ({
        groupId,
        topics: null,
        unknownTags: [jsonTag(QUEUE_TAG, SKIP_LAG)],
      }));
      const request = { apiKey: ApiKey.DescribeShareGroupOffsets, body: { groups } };
      calls.call<DescribeShareGroupOffsetsResponse>(coordinator!, "shares", request, (response) => {
        for (const { groupId, topics, errorCode: code } of response?.groups ?? []) {
          if (code !== 0 && code !== errorCode("GROUP_ID_NOT_FOUND")) continue;
          consumers.unavailable.delete(groupId);
          if (topics.length === 0) this.#topicIds.delete(groupId);
          else this.#topicIds.set(groupId, new Set(topics.map(({ topicId }) => topicId)));
          for (const { topicId, partitions } of topics)
            for (const row of partitions) add(partitionLogKey(topicId, row.partitionIndex), groupId, row.startOffset);
        }
        if (--pending === 0) finish();
      });
    }
  }

  *#queueIds(): Iterable<string> {
    const image = this.#dependencies.image();
    if (!servesShareGroups(image)) return;
    for (const [key, own] of image.configs)
      if (key.startsWith(GROUP_PREFIX) && hasQueueConfigs(own)) yield key.slice(GROUP_PREFIX.length);
  }
}

function isLoaded({ machine, unresolved, loadError }: HostedShare): boolean {
  return machine !== null || unresolved !== null || loadError?.error === "UNKNOWN_TOPIC_OR_PARTITION";
}

/** One step of loading the state and of finding the delays that no consumer has read. */
function prepare(share: HostedShare, expiredOffset: number): "pending" | "done" | "full" {
  if (!share.isLeader) return "done";
  const { isQueue, offsetReset } = share.settings;
  share.load();
  // A partition that was added to the topic has no start offset before its first receive.
  if (isQueue && offsetReset.type === "earliest") share.start();
  share.catchUp();
  if (!share.delays) return share.unresolved ? "done" : "pending";
  return isQueue ? share.delays.scanAhead(expiredOffset) : "done";
}
