/** The log ends that replicas have reported for partitions without an eligible replica (M32). Not persisted. */
import type { NodeId } from "@vitrine/core";
import type { LogEndReport } from "@vitrine/protocol/types";
import { isActive, type MetadataImage } from "../image/image.ts";
import type { PartitionImage } from "../image/partition-map.ts";

interface ReportedEnd extends LogEndReport {
  readonly brokerId: NodeId;
  readonly brokerEpoch: number;
  readonly hasSetAsideFile?: boolean;
}

/** Whether no replica is known to have all committed records, so that their logs must be compared. */
export function needsLogEnds({ isr, elr }: PartitionImage): boolean {
  return isr.length === 0 && elr.length === 0;
}

/** Only a rebuild records several last known replicas. The first of them was in sync (M133). */
export function inSyncSurvivorOf({ lastKnownElr }: PartitionImage): NodeId | null {
  return lastKnownElr.length > 1 ? lastKnownElr[0]! : null;
}

export class LogEnds {
  /** Any change of a partition replaces its image, and so discards its reports. */
  readonly #reports = new WeakMap<PartitionImage, Map<NodeId, ReportedEnd>>();

  add(partition: PartitionImage, report: ReportedEnd): void {
    const reports = this.#reports.get(partition) ?? new Map<NodeId, ReportedEnd>();
    this.#reports.set(partition, reports.set(report.brokerId, report));
  }

  hasSetAsideFile(partition: PartitionImage): boolean {
    return [...(this.#reports.get(partition)?.values() ?? [])].some((report) => report.hasSetAsideFile === true);
  }

  /** The active replicas that have reported since their last start, most complete first. */
  ranked(image: MetadataImage, partition: PartitionImage): NodeId[] {
    const reports = partition.replicas
      .flatMap((id) => this.#reports.get(partition)?.get(id) ?? [])
      .filter(({ brokerId: id, brokerEpoch }) => isActive(image, id) && image.brokers.get(id)?.epoch === brokerEpoch);
    return mostCompleteFirst(reports).map(({ brokerId }) => brokerId);
  }
}

export type LogEnd = Pick<LogEndReport, "latestEpoch" | "logEndOffset" | "highWatermark">;

export function mostCompleteFirst<End extends LogEnd>(reports: readonly End[]): End[] {
  // A leader may have recorded a newer epoch without ever receiving records that were committed afterwards.
  const committed = Math.max(0, ...reports.map(({ highWatermark }) => highWatermark));
  const missing = ({ logEndOffset }: End) => Math.max(0, committed - logEndOffset);
  return reports.toSorted(
    (a, b) => missing(a) - missing(b) || b.latestEpoch - a.latestEpoch || b.logEndOffset - a.logEndOffset,
  );
}
