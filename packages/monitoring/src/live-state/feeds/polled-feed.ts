/**
 * Polls positions, groups and the quorum with ordinary client requests, for clusters whose brokers do not push them.
 * The rate adapts to the cost: each round is followed by a pause nine times its duration, and rounds never overlap.
 */
import { isInternalTopic, type NodeId, partitionKey } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, EARLIEST, LATEST } from "@vitrine/kafka-client";
import type { LiveCluster } from "../live-cluster.ts";
import type { PositionFeed } from "../live-cluster-options.ts";
import { NO_REPORT, type NodeReport } from "../nodes/node-tracker.ts";
import { SmoothedRate, tenths } from "../smoothed-rate.ts";
import { LastWrites } from "../topics/last-writes.ts";
import { PolledGroups } from "./polled-groups.ts";
import { pollQuorum } from "./quorum-poll.ts";

const REQUEST_TIMEOUT_MS = 3_000;
/** Polling takes at most a tenth of the time. */
const REST_PER_WORK = 9;
/** Sizes change slowly, and DescribeLogDirs makes brokers check every file. */
const SIZES_EVERY_MS = 5_000;

interface Seen {
  readonly atMs: number;
  readonly end: number;
  /** Null while it is idle. */
  readonly rate: SmoothedRate | null;
}

/** Totals over a broker's log directories. */
interface Disk {
  readonly usedBytes: number;
  readonly freeBytes: number | null;
}

export class PolledFeed implements PositionFeed {
  readonly #cluster: LiveCluster;
  readonly #engine: Engine;
  readonly #groups: PolledGroups;
  readonly #lastWrites: LastWrites;
  readonly #seen = new Map<string, Seen>();
  readonly #sizes = new Map<string, number>();
  readonly #disks = new Map<NodeId, Disk>();
  #sizesReadMs = Number.NEGATIVE_INFINITY;
  #isPolling = false;
  #restUntilMs = 0;
  #workBeforeMs = 0;

  constructor(parts: { readonly cluster: LiveCluster; readonly engine: Engine }) {
    this.#cluster = parts.cluster;
    this.#engine = parts.engine;
    this.#groups = new PolledGroups(parts);
    this.#lastWrites = new LastWrites(parts.cluster.tables, parts.engine);
  }

  /** Registers the feed with the live cluster, and starts the first round. */
  begin(): void {
    this.#cluster.setFeed(this);
    this.second();
  }

  second(): void {
    if (this.#isPolling || performance.now() < this.#restUntilMs) return;
    this.#isPolling = true;
    const startedMs = performance.now();
    void this.#round().finally(() => {
      this.#isPolling = false;
      const nowMs = performance.now();
      const workMs = nowMs - startedMs;
      // One slow round may be due to an unresponsive broker. Two in a row indicate a large cluster.
      this.#restUntilMs = nowMs + Math.min(workMs, this.#workBeforeMs) * REST_PER_WORK;
      this.#workBeforeMs = workMs;
    });
  }

  /** Never rejects. An unresponsive broker's last values remain. */
  async #round(): Promise<void> {
    const { errors } = this.#cluster;
    const part = (name: string, work: () => Promise<void>) =>
      work().catch((error: unknown) => errors.take("view", `the live views: ${name}`, error));
    await part("sizes", () => this.#readSizes());
    await Promise.all([
      part("positions", () => this.#readPositions()),
      part("quorum", () => this.#readQuorum()),
      part("groups", () => this.#groups.round()),
    ]);
    this.#cluster.markSummary();
  }

  async #readPositions(): Promise<void> {
    const led = new Map<NodeId, { topic: TopicInfo; partition: number }[]>();
    for (const topic of this.#engine.topics())
      for (const { partition, leader } of topic.partitions) {
        if (leader < 0) continue;
        const held = led.get(leader);
        if (held === undefined) led.set(leader, [{ topic, partition }]);
        else held.push({ topic, partition });
      }
    const rates = new Map<NodeId, { inMsgs: number; inBytes: number }>();
    await Promise.all(
      [...led].map(async ([node, partitions]) => rates.set(node, await this.#pollLeader(node, partitions))),
    );
    const nowMs = Date.now();
    for (const { id, fenced } of this.#engine.brokers()) {
      if (fenced) this.#cluster.nodes.stopRates(id, nowMs);
      else this.#cluster.nodes.setReport(id, reportOf(rates.get(id), this.#disks.get(id)), nowMs);
    }
  }

  async #pollLeader(
    node: NodeId,
    partitions: readonly { readonly topic: TopicInfo; readonly partition: number }[],
  ): Promise<{ inMsgs: number; inBytes: number }> {
    const queried = partitions.map(({ topic, partition }) => ({ topic: topic.name, partition }));
    const listOffsets = async (timestamp: number, isolation: "committed" | "uncommitted") => {
      const query = { node, partitions: queried, timestamp, isolation, timeoutMs: REQUEST_TIMEOUT_MS };
      const listed = await new Admin(this.#engine).listLeaderOffsets(query);
      return new Map([...listed].flatMap(([key, { error, offset }]) => (error === "NONE" ? [[key, offset]] : [])));
    };
    const [starts, stable, ends] = await Promise.all([
      listOffsets(EARLIEST, "uncommitted"),
      listOffsets(LATEST, "committed"),
      listOffsets(LATEST, "uncommitted"),
    ]);
    const total = { inMsgs: 0, inBytes: 0 };
    const atMs = performance.now();
    for (const { topic, partition } of partitions) {
      const info = this.#engine.topic(topic.name)?.partitions[partition];
      const key = partitionKey(topic.name, partition);
      const end = ends.get(key);
      if (info === undefined || end === undefined) {
        this.#cluster.partitions.stopRates(topic.name, partition);
        continue;
      }
      const sizeBytes = this.#sizes.get(`${node}/${key}`) ?? 0;
      const before = this.#seen.get(key);
      const growth = end - (before?.end ?? end);
      const rate = before?.rate ?? (before && growth <= 0 ? null : new SmoothedRate({ wasIdle: before !== undefined }));
      const inMsgs = rate?.add(growth, atMs - (before?.atMs ?? atMs)) ?? 0;
      if (growth > 0) this.#lastWrites.note(node, topic.name, Date.now());
      // Sizes are polled rarely, so the byte rate is estimated from the average record size.
      const records = Math.max(1, end - (starts.get(key) ?? 0));
      const inBytes = Math.round((inMsgs * sizeBytes) / records);
      if (!isInternalTopic(topic.name)) total.inMsgs += inMsgs;
      total.inBytes += inBytes;
      this.#seen.set(key, { atMs, end, rate: before && inMsgs === 0 ? null : rate });
      this.#cluster.partitions.setPositions(topic.name, partition, {
        leaderEpoch: Math.max(0, info.leaderEpoch),
        logStart: starts.get(key) ?? 0,
        highWatermark: end,
        lastStableOffset: stable.get(key) ?? end,
        // Only the leader knows its followers' end offsets. In-sync replicas have at least the high watermark.
        replicas: info.replicas.map((id) => ({ node: id, logEnd: info.isr.includes(id) ? end : -1, durableEnd: -1 })),
        sizeBytes,
        inMsgs,
        inBytes,
      });
    }
    return total;
  }

  async #readSizes(): Promise<void> {
    const nowMs = performance.now();
    if (Math.abs(nowMs - this.#sizesReadMs) < SIZES_EVERY_MS) return;
    this.#sizesReadMs = nowMs;
    await Promise.all(
      this.#engine.brokers().map(async ({ id, fenced }) => {
        if (fenced) return;
        const dirs = await new Admin(this.#engine).describeLogDirs(id, null, REQUEST_TIMEOUT_MS);
        if (dirs === null) return;
        const disk = { usedBytes: 0, freeBytes: null as number | null };
        for (const { replicas, usableBytes } of dirs) {
          if (usableBytes >= 0) disk.freeBytes = (disk.freeBytes ?? 0) + usableBytes;
          for (const { topic, partition, sizeBytes, isFuture } of replicas) {
            if (isFuture) continue;
            disk.usedBytes += sizeBytes;
            this.#sizes.set(`${id}/${partitionKey(topic, partition)}`, sizeBytes);
          }
        }
        this.#disks.set(id, disk);
      }),
    );
    this.#removeDeleted();
  }

  /** Removes the state of deleted partitions. */
  #removeDeleted(): void {
    this.#lastWrites.sweep();
    for (const key of this.#seen.keys()) {
      const slash = key.lastIndexOf("/");
      if (!this.#cluster.hasPartition(key.slice(0, slash), Number(key.slice(slash + 1)))) this.#seen.delete(key);
    }
    for (const key of this.#sizes.keys()) if (!this.#seen.has(key.slice(key.indexOf("/") + 1))) this.#sizes.delete(key);
  }

  async #readQuorum(): Promise<void> {
    const polled = await pollQuorum(this.#engine, Date.now);
    if (polled !== null) this.#cluster.quorum.setReport(polled.leader, polled.rows);
  }
}

/** Kafka clients cannot get a broker's process, memory or fetch metrics. */
function reportOf(rates: { inMsgs: number; inBytes: number } | undefined, disk: Disk | undefined): NodeReport {
  return {
    ...NO_REPORT,
    in_msgs: tenths(rates?.inMsgs ?? 0),
    in_bytes: rates?.inBytes ?? 0,
    disk_used: disk?.usedBytes ?? null,
    disk_free: disk?.freeBytes ?? null,
  };
}
