/** The last two reports of each instance of one application. It does no I/O. */
import type { LogRecord } from "@vitrine/kafka-client";
import { parseReport, type StatusReport } from "./status-report.ts";

const INSTANCES_MAX = 200;
const BYTES_MAX = 16 << 20;
/** An instance is forgotten once another has reported this much later. */
const FORGET_MS = 10 * 60_000;

export interface InstanceReports {
  readonly latest: StatusReport;
  /** The preceding report from the same run, or null. */
  readonly previous: StatusReport | null;
  /** When `latest` was written, by this process's monotonic clock. */
  readonly writtenMs: number;
}

export class ReportHistory {
  /** The offset of the next record to add; null before the first read. */
  nextOffset: number | null = null;
  /** When the last read that reached the end of the topic began. Records after it cannot be older. */
  caughtUpMs = -Infinity;
  /** An estimate of the size of the held reports. */
  bytes = 0;
  /** In the order of their latest reports. */
  readonly #instances = new Map<string, InstanceReports & { readonly bytes: number }>();

  /** The instance that reported last comes first. */
  instances(): InstanceReports[] {
    return [...this.#instances.values()].toReversed();
  }

  /** Record timestamps are the broker's. `nowMs` is monotonic, and `wallClockMs` is the same moment since 1970. */
  add(
    records: readonly Pick<LogRecord, "offset" | "timestampMs" | "value">[],
    nowMs: number,
    wallClockMs: number,
  ): void {
    for (const { offset, timestampMs, value } of records) {
      // A concurrent request may have added it.
      if (offset < (this.nextOffset ?? 0)) continue;
      this.nextOffset = offset + 1;
      const latest = parseReport(value);
      if (latest === null) continue;
      // The bounds limit the effect of a broker clock that differs from ours.
      const writtenMs = Math.max(this.caughtUpMs, nowMs - Math.max(0, wallClockMs - timestampMs));
      const before = this.#instances.get(latest.instanceId)?.latest;
      const previous = before?.runId === latest.runId && before.uptimeMs < latest.uptimeMs ? before : null;
      const bytes = 2 * value!.length;
      this.#delete(latest.instanceId);
      this.#instances.set(latest.instanceId, { latest, previous, writtenMs, bytes });
      this.bytes += bytes;
      for (const [id, oldest] of this.#instances) {
        const isFull = this.#instances.size > INSTANCES_MAX || this.bytes > BYTES_MAX;
        if (!isFull && writtenMs - oldest.writtenMs < FORGET_MS) break;
        this.#delete(id);
      }
    }
  }

  #delete(id: string): void {
    this.bytes -= this.#instances.get(id)?.bytes ?? 0;
    this.#instances.delete(id);
  }
}
