/** Schedules the repair of this broker's damaged replicas, and reports what it finds (DR5 to DR8). */
import type { LogLevel, NodeId, PartitionIndex } from "@vitrine/core";
import {
  type AbortedTransaction,
  countOffsets,
  describeRanges,
  FREE_BYTES_TO_COMPACT,
  type LogKey,
  type OffsetRange,
  withoutRange,
  withRange,
} from "@vitrine/storage/log";
import type { MetadataDelta } from "@vitrine/metadata";
import type { Partition } from "@vitrine/replication";
import type { Partitions } from "../replicas/partitions.ts";
import { EventListeners } from "../runtime/event-listeners.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { requestCopy } from "./copy-range.ts";
import { RepairPass } from "./repair-pass.ts";
import { findLostAborts, giveUpRange } from "./lost-range.ts";

const PASSES_MAX = 4;
const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 5_000;

export interface DamagedReplica {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly ranges: readonly OffsetRange[];
  /** "no-copy": no replica that responded has these offsets. */
  readonly state: "repairing" | "no-copy";
  /** The replicas that may still have a copy. */
  readonly unavailable: readonly NodeId[];
}

export interface RepairEvent extends Pick<DamagedReplica, "topic" | "partition" | "ranges"> {
  readonly type: "damaged" | "repaired" | "no-copy" | "loss-accepted";
  readonly message: string;
}

export type AcceptedLoss =
  | { readonly ok: true; readonly ranges: readonly OffsetRange[] }
  | { readonly ok: false; readonly message: string };

interface Repair {
  readonly partition: Partition;
  pass: RepairPass | null;
  /** The damage that was already logged. */
  reported: readonly OffsetRange[];
  /** Accepted losses. A read in flight can mark them as damaged again, and clearing that mark restores no record. */
  lost: readonly OffsetRange[];
  unavailable: readonly NodeId[];
  /** As of the last pass; null if unknown. */
  lostAborts: readonly AbortedTransaction[] | null;
  retryAtMs: number;
  backoffMs: number;
}

export class Repairs {
  readonly events: EventListeners<RepairEvent>;
  /** Since the process started. */
  readonly totals = { damagedOffsets: 0, repairedOffsets: 0, lostOffsets: 0 };
  readonly #runtime: Runtime;
  readonly #partitions: Partitions;
  readonly #repairs = new Map<LogKey, Repair>();
  /** Damaged logs whose partition has no current metadata yet, with the reason. */
  readonly #unassigned = new Map<LogKey, string>();
  #passes = 0;
  #nextMs = Infinity;

  constructor(runtime: Runtime, partitions: Partitions) {
    this.#runtime = runtime;
    this.#partitions = partitions;
    this.events = new EventListeners("repair", runtime.errors);
    for (const [key, log] of runtime.store.logs)
      if (log.damaged.length > 0) this.#unassigned.set(key, "A data file is missing or unreadable.");
  }

  status(): DamagedReplica[] {
    return Array.from(this.#repairs.values(), ({ partition, unavailable }): DamagedReplica => {
      const { topicName: topic, index, log, isRepairing } = partition;
      return {
        topic,
        partition: index,
        ranges: log.damaged,
        state: isRepairing ? "repairing" : "no-copy",
        unavailable,
      };
    }).filter(({ ranges }) => ranges.length > 0);
  }

  *repairing(): Iterable<Partition> {
    for (const { partition } of this.#repairs.values()) if (partition.isRepairing) yield partition;
  }

  onDamaged(key: LogKey, reason: string): void {
    const partition = this.#partitions.byKey(key);
    if (!partition || partition.leaderEpoch < 0) {
      if (this.#runtime.store.logs.has(key)) this.#unassigned.set(key, reason);
      else this.#unassigned.delete(key);
      return;
    }
    this.#unassigned.delete(key);
    let repair = this.#repairs.get(key);
    if (repair?.partition !== partition) {
      repair = {
        partition,
        pass: null,
        reported: [],
        lost: [],
        unavailable: [],
        lostAborts: null,
        retryAtMs: 0,
        backoffMs: RETRY_MIN_MS,
      };
      this.#repairs.set(key, repair);
      this.#retryNow(repair);
    }
    const ranges = repair.reported.reduce(withoutRange, partition.log.damaged);
    if (ranges.length === 0) return;
    repair.reported = ranges.reduce(withRange, repair.reported);
    partition.isRepairing = true;
    this.totals.damagedOffsets += countOffsets(ranges);
    this.#retryNow(repair);
    const message = `cannot read ${describeRanges(ranges)} and is looking for a good copy. ${reason}`;
    this.#emit("warn", partition, { type: "damaged", ranges, message });
  }

  /** Gives up the damaged offsets and returns them. The change is durable once this turn commits (DR8). */
  acceptLoss(key: LogKey, { force }: { readonly force: boolean }): AcceptedLoss {
    const partition = this.#partitions.byKey(key);
    if (!partition?.isLeader) return { ok: false, message: "this broker does not lead the partition" };
    const { log, label } = partition;
    const ranges = log.damaged;
    const repair = this.#repairs.get(key);
    if (ranges.length === 0) return { ok: true, ranges };
    if (!repair || partition.isRepairing)
      return { ok: false, message: `${label} is still being repaired; try again when the repair has ended` };
    if (repair.unavailable.length > 0 && !force) {
      const message =
        `the replicas of ${label} on brokers [${repair.unavailable.join(", ")}] did not respond and may have ` +
        `${describeRanges(ranges)}; start those brokers, or force the loss`;
      return { ok: false, message };
    }
    if (repair.lostAborts === null && !force) {
      const message =
        `${describeRanges(ranges)} of ${label} may end aborted transactions, whose earlier records read_committed ` +
        "consumers would then receive; restore the file, delete the records before the damage, or force the loss";
      return { ok: false, message };
    }
    for (const range of ranges) giveUpRange(log, range, repair.lostAborts ?? []);
    repair.lost = ranges.reduce(withRange, repair.lost);
    this.totals.lostOffsets += countOffsets(ranges);
    this.#retryNow(repair);
    const message = `has lost ${describeRanges(ranges)}: an operator accepted the loss, and readers now skip them`;
    this.#emit("warn", partition, { type: "loss-accepted", ranges, message });
    return { ok: true, ranges };
  }

  /** A broker that has returned may have a copy. */
  applyDelta({ brokers }: MetadataDelta): void {
    if (brokers.length > 0) for (const repair of this.#repairs.values()) this.#retryNow(repair);
  }

  tick(): void {
    for (const [key, reason] of this.#unassigned) this.onDamaged(key, reason);
    const { nowMs } = this.#runtime;
    if (nowMs < this.nextDeadlineMs()) return;
    this.#nextMs = Infinity;
    for (const repair of this.#repairs.values()) {
      if (repair.pass) continue;
      if (repair.retryAtMs <= nowMs && this.#passes < PASSES_MAX) this.#begin(repair);
      else this.#nextMs = Math.min(this.#nextMs, repair.retryAtMs);
    }
  }

  nextDeadlineMs(): number {
    return this.#passes < PASSES_MAX ? this.#nextMs : Infinity;
  }

  #retryNow(repair: Repair): void {
    repair.backoffMs = RETRY_MIN_MS;
    repair.retryAtMs = this.#runtime.nowMs;
    this.#nextMs = this.#runtime.nowMs;
  }

  #begin(repair: Repair): void {
    const { log, localId, leaderId, isr, replicas, topicName } = repair.partition;
    const peers = [...new Set([leaderId, ...isr, ...replicas])].filter((id) => id >= 0 && id !== localId);
    const isCompacted =
      this.#isHosted(repair) && (log.cleanings > 0 || this.#partitions.topicConfig(topicName).cleanupPolicy.compact);
    repair.pass = new RepairPass({ log, localId, peers, isCompacted });
    this.#passes++;
    this.#stepAfterCommit(repair, repair.pass);
  }

  #stepAfterCommit(repair: Repair, pass: RepairPass): void {
    this.#runtime.afterThisTurn(() => this.#runtime.enqueue(() => this.#step(repair, pass)));
  }

  #step(repair: Repair, pass: RepairPass): void {
    const request = this.#isHosted(repair) ? pass.next() : null;
    if (request === null)
      return findLostAborts(this.#runtime, repair.partition.log, (aborted) => {
        repair.lostAborts = aborted;
        this.#end(repair, pass, true);
      });
    const { nearlyFull, freeBytes } = this.#runtime.store.health;
    if (nearlyFull && freeBytes < FREE_BYTES_TO_COMPACT) return this.#end(repair, pass, false);
    requestCopy(this.#runtime, repair.partition.log.descriptor.key, request, (result) => {
      if (this.#isHosted(repair)) pass.onResult(request, result);
      this.#stepAfterCommit(repair, pass);
    });
  }

  #end(repair: Repair, pass: RepairPass, isComplete: boolean): void {
    const { partition } = repair;
    const { damaged, descriptor } = partition.log;
    this.#passes--;
    repair.pass = null;
    // Re-inserted at the end, so that replicas without a good copy do not starve the others.
    if (this.#repairs.get(descriptor.key) === repair) this.#repairs.delete(descriptor.key);
    if (!this.#isHosted(repair)) return;
    this.#reportRepaired(repair, pass);
    if (damaged.length === 0) return this.#resume(partition);

    this.#repairs.set(descriptor.key, repair);
    repair.reported = damaged;
    repair.retryAtMs = this.#runtime.nowMs + repair.backoffMs;
    repair.backoffMs = Math.min(2 * repair.backoffMs, RETRY_MAX_MS);
    this.#nextMs = Math.min(this.#nextMs, repair.retryAtMs);
    if (!isComplete) return;
    repair.unavailable = [...pass.unavailable];
    const hasNewDamage = pass.attempted.reduce(withoutRange, damaged).length > 0;
    if (!partition.isRepairing || hasNewDamage || partition.isr.some((id) => pass.unavailable.has(id))) return;
    this.#resume(partition);
    const message =
      `found no good copy of ${describeRanges(damaged)}, so reading them fails. Start any stopped replica, restore ` +
      `the data file, or run: vitrine topics accept-loss ${partition.topicName} --partition ${partition.index}`;
    this.#emit("error", partition, { type: "no-copy", ranges: damaged, message });
  }

  #reportRepaired({ partition, lost }: Repair, { attempted, repaired, usedSources }: RepairPass): void {
    const repairedOffsets = countOffsets(lost.reduce(withoutRange, repaired));
    this.totals.repairedOffsets += repairedOffsets;
    const ranges = [...partition.log.damaged, ...lost].reduce(withoutRange, attempted);
    if (repairedOffsets === 0 || ranges.length === 0) return;
    const message = `repaired ${describeRanges(ranges)} from broker ${[...usedSources].join(" and ")}`;
    this.#emit("info", partition, { type: "repaired", ranges, message });
  }

  #resume(partition: Partition): void {
    partition.isRepairing = false;
    this.#partitions.plans.sync(partition);
    this.#runtime.touch(partition.log.descriptor.key);
  }

  #isHosted({ partition }: Repair): boolean {
    return this.#partitions.byKey(partition.log.descriptor.key) === partition;
  }

  #emit(level: LogLevel, partition: Partition, event: Omit<RepairEvent, "topic" | "partition">): void {
    const message = `replica ${partition.label} ${event.message}`;
    this.#runtime.logger(level, message);
    this.events.emit({ ...event, topic: partition.topicName, partition: partition.index, message });
  }
}
