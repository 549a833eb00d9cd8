/**
 * Reports to the controller which replicas are damaged (DR6), and the log end offsets of partitions without an eligible
 * replica (DR9). These reports are repeated until the metadata shows their effect. Losses (DR10) are repeated until the
 * controller has responded, because the metadata no longer shows one that was dismissed.
 */
import type { Offset } from "@vitrine/core";
import type { Partition } from "@vitrine/replication";
import type { LogKey } from "@vitrine/storage/log";
import { type MetadataDelta, type MetadataImage, needsLogEnds } from "@vitrine/metadata";
import {
  type AlterPartitionResponse,
  ApiKey,
  jsonTag,
  newAlterPartitionRequest,
  REPLICA_REPORTS_TAG,
  type ReplicaReport,
} from "@vitrine/protocol/types";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import { partitionLogKey, type Partitions } from "../replicas/partitions.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { RepairEvent, Repairs } from "./repairs.ts";

const INTERVAL_MS = 200;
/** Per request, so that no turn of the controller is long. */
const REPORTS_MAX = 1_000;
const WARNING_INTERVAL_MS = 30_000;

export interface ReporterParts {
  readonly runtime: Runtime;
  readonly channel: ControllerChannel;
  readonly partitions: Partitions;
  readonly repairs: Repairs;
  readonly image: () => MetadataImage;
  readonly brokerEpoch: () => number;
}

export class ReplicaReporter {
  readonly #parts: ReporterParts;
  readonly #leaderless = new Set<LogKey>();
  /** By partition, type and first offset, so that a long outage of the controller adds no duplicates. */
  readonly #losses = new Map<string, ReplicaReport>();
  #isInFlight = false;
  /** Infinity: there is nothing to report. */
  #nextMs = Infinity;
  #warnAtMs = Infinity;

  constructor(parts: ReporterParts) {
    this.#parts = parts;
    parts.repairs.events.listen((event) => this.#onRepairEvent(event));
  }

  /** This follower has stopped, because the leader lacks its records from this offset on. */
  onDiverged({ topicId, index: partition, leaderEpoch, log }: Partition, fromOffset: Offset): void {
    const offsets = { fromOffset, toOffset: log.logEndOffset, isCertain: fromOffset < log.highWatermark };
    this.#addLoss({ type: "diverged", topicId, partition, leaderEpoch, ...offsets });
  }

  #onRepairEvent({ type, topic, partition, ranges }: RepairEvent): void {
    this.#wake();
    const topicId = this.#parts.image().topicsByName.get(topic)?.id;
    if (type !== "loss-accepted" || topicId === undefined) return;
    for (const { from: fromOffset, upTo: toOffset } of ranges)
      this.#addLoss({ type, topicId, partition, leaderEpoch: -1, fromOffset, toOffset });
  }

  #addLoss(report: ReplicaReport & { readonly fromOffset: number }): void {
    this.#losses.set(`${report.topicId} ${report.partition} ${report.type} ${report.fromOffset}`, report);
    this.#wake();
  }

  applyDelta({ partitions }: MetadataDelta): void {
    const { nodeId } = this.#parts.runtime.config;
    for (const { topicId, partition, after } of partitions)
      if (after && needsLogEnds(after) && after.replicas.includes(nodeId))
        this.#leaderless.add(partitionLogKey(topicId, partition));
      else if (this.#leaderless.size > 0) this.#leaderless.delete(partitionLogKey(topicId, partition));
    if (this.#leaderless.size > 0) this.#wake();
  }

  nextDeadlineMs(): number {
    return this.#isInFlight ? Infinity : this.#nextMs;
  }

  tick(): void {
    const { runtime, channel, brokerEpoch, repairs } = this.#parts;
    if (runtime.nowMs < this.nextDeadlineMs()) return;
    const [repairing] = repairs.repairing();
    const hasMore = repairing !== undefined || this.#leaderless.size > 0 || this.#losses.size > 0;
    this.#nextMs = hasMore ? runtime.nowMs + INTERVAL_MS : Infinity;
    this.#warnIfWaiting();
    const reports = this.#reports().take(REPORTS_MAX).toArray();
    if (reports.length === 0) return;
    const request = newAlterPartitionRequest({ brokerId: runtime.config.nodeId, brokerEpoch: brokerEpoch() });
    const body = { ...request, unknownTags: [jsonTag(REPLICA_REPORTS_TAG, reports)] };
    this.#isInFlight = true;
    channel.call(ApiKey.AlterPartition, body, runtime.settings.sessionTimeoutMs, (result) => {
      this.#isInFlight = false;
      if (!result.ok || (result.body as AlterPartitionResponse).errorCode !== 0) return;
      const sent = new Set(reports);
      for (const [key, report] of this.#losses) if (sent.has(report)) this.#losses.delete(key);
    });
  }

  #wake(): void {
    if (this.#nextMs === Infinity) this.#nextMs = this.#parts.runtime.nowMs;
  }

  *#reports(): Generator<ReplicaReport> {
    const { runtime, repairs, partitions, image } = this.#parts;
    yield* this.#losses.values();
    for (const { topicId, index, leaderEpoch, localId } of repairs.repairing()) {
      const { isr = [], elr = [] } = image().topicsById.get(topicId)?.partitions.get(index) ?? {};
      if ((isr.includes(localId) || elr.includes(localId)) && isr.some((id) => id !== localId))
        yield { type: "damaged", topicId, partition: index, leaderEpoch };
    }
    for (const key of this.#leaderless.values().take(REPORTS_MAX).toArray()) {
      // Moved to the end, so that every partition gets its turn.
      this.#leaderless.delete(key);
      this.#leaderless.add(key);
      const partition = partitions.byKey(key);
      if (!partition || partition.leaderEpoch < 0) continue;
      const { topicId, index, leaderEpoch, log } = partition;
      const { logEndOffset, highWatermark } = log;
      const { latestEpoch } = log.epochs;
      const hasSetAsideFile = runtime.store.setAsideFileOf(log.descriptor) !== null;
      const end = { latestEpoch, logEndOffset, highWatermark, hasSetAsideFile };
      yield { type: "log-end", topicId, partition: index, leaderEpoch, ...end };
    }
  }

  #warnIfWaiting(): void {
    const { runtime, partitions } = this.#parts;
    const [key] = this.#leaderless;
    const partition = key && partitions.byKey(key);
    this.#warnAtMs = partition ? Math.min(this.#warnAtMs, runtime.nowMs + WARNING_INTERVAL_MS) : Infinity;
    if (!partition || runtime.nowMs < this.#warnAtMs) return;
    this.#warnAtMs = Infinity;
    const file = runtime.store.setAsideFileOf(partition.log.descriptor);
    const fix =
      file === null
        ? `The longest log is elected once brokers [${partition.replicas.join(", ")}] all run. If one is permanently ` +
          "lost, request an unclean election"
        : `${file} may hold the only copy of some. Put a good copy of it back and restart this broker, or run: ` +
          `vitrine topics accept-loss ${partition.topicName} --partition ${partition.index}`;
    runtime.logger(
      "warn",
      `${partition.label} has no leader, because every eligible replica may have lost records (partitions in this ` +
        `state: ${this.#leaderless.size}). ${fix}`,
    );
  }
}
