/**
 * The share partitions that this broker leads, and its share sessions. It belongs to the control plane (T15): every
 * change queues an input, so turns that only move records never run it.
 */
import { heapPop, heapPush, type NodeId, type Rejection } from "@vitrine/core";
import type { MetadataDelta, MetadataImage } from "@vitrine/metadata";
import type { RequestContext } from "../ports.ts";
import type { Partitions } from "../replicas/partitions.ts";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { Purgatory } from "../runtime/purgatory.ts";
import { clearedOffset } from "../log/cleared-offsets.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { DeadLetters } from "./dead-letters.ts";
import { servesShareGroups, ShareGroupConfigs } from "./group-settings.ts";
import { HostedShare, nowOf, type ShareHost, shareKey } from "./hosted-share.ts";
import { RetentionHolds } from "./retention-holds.ts";
import { ReadAheadCache } from "./share-reader.ts";
import {
  keyOfPartition,
  type ShareMember,
  type ShareSession,
  ShareSessions,
  type TopicIdPartition,
} from "./share-sessions.ts";
import { StateChannel } from "./state-channel.ts";

const IDLE_MS = 60_000;
const INSTANCES_MAX = 50_000;

/** Watched by every waiting share request. Touched when configs, ACLs or features change. */
export const SHARE_METADATA_KEY = "share metadata";

export interface SharesOptions {
  readonly runtime: Runtime;
  readonly calls: BrokerCalls;
  readonly deadLetters: DeadLetters;
  readonly partitions: Partitions;
  readonly purgatory: Purgatory;
  readonly image: () => MetadataImage;
  /** -1 if the group's coordinator is offline; null if the cluster has no groups yet. */
  readonly coordinatorOf: (groupId: string) => NodeId | null;
}

export class Shares implements BrokerPart {
  readonly sessions: ShareSessions;
  readonly configs: ShareGroupConfigs;
  readonly retention: RetentionHolds;
  readonly #options: SharesOptions;
  readonly #runtime: Runtime;
  readonly #host: ShareHost;
  readonly #channel: StateChannel;
  /** By log key and group id. */
  readonly #byLog = new Map<string, Map<string, HostedShare>>();
  readonly #all = new Set<HostedShare>();
  #changed = new Set<HostedShare>();
  #isFlushQueued = false;
  /** No entry is later than the idle time, which bounds the superseded ones. */
  readonly #timers: { readonly deadlineMs: number; readonly share: HostedShare }[] = [];
  #nextSweepMs = 0;

  constructor(options: SharesOptions) {
    const { runtime, purgatory } = options;
    this.#options = options;
    this.#runtime = runtime;
    this.#host = {
      runtime,
      cache: new ReadAheadCache(),
      changed: (share) => this.#onChanged(share),
      clearedOffsetOf: ({ topicName, index }) => clearedOffset(options, topicName, index),
      compressionTypeOf: (name) => options.partitions.topicConfig(name).compressionType,
    };
    this.#channel = new StateChannel(runtime, options.calls, options.coordinatorOf, options.image);
    this.retention = new RetentionHolds({
      ...options,
      settingsOf: (groupId) => this.configs.of(groupId),
      loadedOn: ({ log }) => this.#byLog.get(log.descriptor.key)?.values() ?? [],
    });
    this.sessions = new ShareSessions(runtime.settings.shares.sessionsMax, (key) => purgatory.touch(key));
    this.configs = new ShareGroupConfigs(runtime.config, options.image);
  }

  /** Returns the share partition, null if it is not in memory, or an error if this broker cannot serve it. */
  find(groupId: string, at: TopicIdPartition): HostedShare | Rejection | null {
    const topic = this.#options.image().topicsById.get(at.topicId);
    if (!topic) return { error: "UNKNOWN_TOPIC_ID", message: null };
    if (!topic.partitions.has(at.partitionIndex)) return { error: "UNKNOWN_TOPIC_OR_PARTITION", message: null };
    const partition = this.#options.partitions.current(at.topicId, at.partitionIndex);
    if (!partition?.isLeader) return { error: "NOT_LEADER_OR_FOLLOWER", message: null };
    const share = this.#get(groupId, partition.log.descriptor.key);
    if (!share?.isLeader || share.partition !== partition) return null;
    share.usedAtMs = this.#runtime.nowMs;
    share.catchUp();
    return share;
  }

  /** The same, but creates the instance and starts loading its state if necessary. */
  open(groupId: string, at: TopicIdPartition): HostedShare | Rejection {
    const share = this.find(groupId, at) ?? this.#create(groupId, at);
    if (share instanceof HostedShare) share.load();
    return share;
  }

  /** The group's offsets were reset or deleted. */
  discard(groupId: string, at: TopicIdPartition): void {
    const logKey = keyOfPartition(at);
    this.#get(groupId, logKey)?.discard();
    this.#options.purgatory.touch(shareKey(groupId, logKey));
  }

  /** Null at the session limit. */
  openSession(member: ShareMember, { connectionId, onClosed }: RequestContext): ShareSession | null {
    const isWatched = this.sessions.knows(connectionId);
    const session = this.sessions.open(member, connectionId);
    if (session && !isWatched)
      onClosed?.(() =>
        this.#runtime.enqueue(() => this.sessions.disconnect(connectionId).forEach((each) => this.endSession(each))),
      );
    return session;
  }

  /** Closes the session, and releases the member's records in its partitions (SH5). */
  endSession(session: ShareSession): void {
    this.sessions.close(session);
    for (const logKey of session.partitions.keys()) {
      const share = this.#get(session.groupId, logKey);
      share?.machine?.releaseMember(session.memberId, nowOf(this.#runtime));
      share?.changed();
    }
  }

  tick(): void {
    const { nowMs } = this.#runtime;
    while (this.nextDeadlineMs() <= nowMs) {
      const { deadlineMs, share } = heapPop(this.#timers)!;
      if (share.isClosed || deadlineMs !== share.timerMs) continue;
      share.timerMs = Infinity;
      share.catchUp();
      if (nowMs >= share.usedAtMs + IDLE_MS && share.isEvictable) share.close();
      else share.changed();
    }
    if (this.#changed.size > 0) this.#flush();
  }

  nextDeadlineMs(): number {
    return this.#timers[0]?.deadlineMs ?? Infinity;
  }

  applyDelta({ before, after, partitions, featuresChanged }: MetadataDelta): void {
    const hasNewConfigs = before.configs !== after.configs;
    if (hasNewConfigs || featuresChanged || before.acls !== after.acls)
      this.#options.purgatory.touch(SHARE_METADATA_KEY);
    if (partitions.length === 0 && !hasNewConfigs && !featuresChanged) return;
    for (const share of this.#all) {
      const { topicId, partition } = share.partition.log.descriptor;
      const leaderEpoch = after.topicsById.get(topicId)?.partitions.get(partition)?.leaderEpoch;
      if (leaderEpoch !== share.leaderEpoch || !servesShareGroups(after)) share.close();
      else if (hasNewConfigs) share.configure(this.configs.of(share.groupId));
    }
    this.#channel.abandonMisdirected();
  }

  #create(groupId: string, at: TopicIdPartition): HostedShare | Rejection {
    const partition = this.#options.partitions.get(at.topicId, at.partitionIndex)!;
    if (this.#all.size >= INSTANCES_MAX && !this.#makeRoom())
      return {
        error: "KAFKA_STORAGE_ERROR",
        message: `This broker has ${INSTANCES_MAX} share partitions in use, which is its limit. Add brokers.`,
      };
    const share = new HostedShare(this.#host, groupId, partition, this.configs.of(groupId));
    const { key } = partition.log.descriptor;
    this.#get(groupId, key)?.close();
    this.#byLog.set(key, (this.#byLog.get(key) ?? new Map<string, HostedShare>()).set(groupId, share));
    this.#all.add(share);
    return share;
  }

  #get(groupId: string, logKey: string): HostedShare | undefined {
    return this.#byLog.get(logKey)?.get(groupId);
  }

  /** Evicts every instance that was not used in the last second. It scans them all, so it runs once per second. */
  #makeRoom(): boolean {
    const { nowMs } = this.#runtime;
    if (nowMs < this.#nextSweepMs) return false;
    this.#nextSweepMs = nowMs + 1_000;
    for (const share of this.#all) if (share.usedAtMs < nowMs - 1_000 && share.isEvictable) share.close();
    return this.#all.size < INSTANCES_MAX;
  }

  #onChanged(share: HostedShare): void {
    if (share.isClosed && this.#all.delete(share)) {
      const { key } = share.partition.log.descriptor;
      const shares = this.#byLog.get(key)!;
      shares.delete(share.groupId);
      if (shares.size === 0) this.#byLog.delete(key);
    }
    this.#changed.add(share);
    if (this.#isFlushQueued) return;
    // Waiting requests change share partitions after this turn's tick, so another turn must follow.
    this.#isFlushQueued = true;
    this.#runtime.enqueue(() => (this.#isFlushQueued = false));
  }

  #flush(): void {
    const changed = this.#changed;
    this.#changed = new Set();
    this.#channel.send(changed);
    for (const share of changed) {
      this.#options.purgatory.touch(share.key);
      if (!share.isClosed) this.#schedule(share);
      if (share.deadLetterSource) this.#options.deadLetters.wake(share.deadLetterSource);
    }
  }

  #schedule(share: HostedShare): void {
    const { nowMs } = this.#runtime;
    const idleAtMs = share.usedAtMs + IDLE_MS;
    const deadlineMs = Math.min(share.nextDeadlineMs(), idleAtMs > nowMs ? idleAtMs : nowMs + IDLE_MS);
    // Any group id creates an instance, whose entry would outlive it if its state does not exist.
    if (deadlineMs >= share.timerMs || (share.machine === null && share.isCalling)) return;
    share.timerMs = deadlineMs;
    heapPush(this.#timers, { deadlineMs, share });
  }
}
