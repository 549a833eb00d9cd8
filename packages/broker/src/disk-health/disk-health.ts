/** Samples the store for the disk monitor, and passes the result to the quorum, heartbeats and readiness checks. */
import { describeDiskFault, type DiskFault, type DiskTimings, diskTimingsOf } from "@vitrine/core";
import { FREE_BYTES_MIN, RESUME_FACTOR, FREE_BYTES_TO_COORDINATE } from "@vitrine/storage/log";
import { type DiskHealthReport, isHealthy, type MetadataImage } from "@vitrine/metadata";
import type { ColdReads } from "../log/cold-reads.ts";
import type { Quorum } from "../quorum/quorum.ts";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { TurnLoop } from "../runtime/turn.ts";
import { DiskMonitor } from "./disk-monitor.ts";

interface DiskHealthParts {
  readonly reads: ColdReads;
  readonly quorum: Quorum;
  readonly loop: TurnLoop;
  readonly image: () => MetadataImage;
}

const STARVATION_LOG_INTERVAL_MS = 60_000;

export class DiskHealth implements BrokerPart {
  readonly #runtime: Runtime;
  readonly #parts: DiskHealthParts;
  readonly #timings: DiskTimings;
  readonly #monitor: DiskMonitor;
  #avoidsLeadership = false;
  #faultCount = 0;
  #starvationLoggedMs = -Infinity;

  constructor(runtime: Runtime, parts: DiskHealthParts) {
    this.#runtime = runtime;
    this.#parts = parts;
    this.#timings = diskTimingsOf(runtime.config.properties);
    this.#monitor = new DiskMonitor(this.#timings.stallMs, runtime.nowMs, runtime.clock.cpuWaitedMs);
  }

  /** Includes the recovery period. */
  get fault(): DiskFault | null {
    return this.#monitor.fault;
  }

  /** Faults since the process started. */
  get faultCount(): number {
    return this.#faultCount;
  }

  /** The disk is stalled while those of other brokers work, so requests must not wait for it (DH9). */
  get isStallConfirmed(): boolean {
    return this.#monitor.activeFault === "stalled" && this.#recordedFault() === "stalled";
  }

  report(): DiskHealthReport {
    const { fault, activeFault } = this.#monitor;
    const { health, committedTicket } = this.#runtime.store;
    return {
      fault,
      isRecovering: fault !== activeFault,
      hasRoom: hasRoom(health.freeBytes),
      isExhausted: health.freeBytes < FREE_BYTES_TO_COORDINATE,
      committedTicket,
    };
  }

  /** The disk's result in the readiness check (DH10). */
  readiness(): { readonly ok: boolean; readonly detail: string } {
    const { fault, activeFault } = this.#monitor;
    const { state } = this.#runtime.store.health;
    if (state === "offline" || fault === null) return { ok: state === "online", detail: state };
    const image = this.#parts.image();
    const isReplaceable = this.#recordedFault() !== null && image.brokers.keys().some((id) => isHealthy(image, id));
    if (activeFault === null) return { ok: !isReplaceable, detail: `recovering: it was ${describeDiskFault(fault)}` };
    return { ok: activeFault === "full" && !isReplaceable, detail: this.#describe(activeFault) };
  }

  /** Makes an idle disk commit something, by saving the unchanged quorum state. */
  probe(): void {
    const { store } = this.#runtime;
    if (this.#oldestWrite() === null && store.quorumState) store.saveQuorumState(store.quorumState);
  }

  tick(): void {
    const monitor = this.#monitor;
    const { reads, quorum, loop } = this.#parts;
    const { store, nowMs, logger } = this.#runtime;
    const { fault: before, activeFault: activeBefore } = monitor;
    const { nearlyFull: isNearlyFull, freeBytes } = store.health;
    const { oldestRead, failedReads } = reads;
    monitor.sample({ oldestWrite: this.#oldestWrite(), oldestRead, failedReads, isNearlyFull }, nowMs);
    const { fault, activeFault } = monitor;
    if (activeFault !== null && activeFault !== activeBefore) {
      this.#faultCount += 1;
      logger(
        "warn",
        `the disk of this node is ${this.#describe(activeFault)}. Its leaderships move to healthy replicas, if ` +
          `there are any. Unless this log names a locked file, check the device of ${this.#runtime.settings.logDir}`,
      );
    } else if (fault === null && before !== null) logger("info", "the disk of this node has recovered");
    if (monitor.isStarved && nowMs - this.#starvationLoggedMs >= STARVATION_LOG_INTERVAL_MS) {
      this.#starvationLoggedMs = nowMs;
      logger(
        "warn",
        "reads or writes are slow because this process is short of CPU time or was paused. This does not count as a " +
          "disk fault; reduce the load on the machine, or raise the process's CPU limit",
      );
    }
    const avoidsLeadership = fault !== null || !hasRoom(freeBytes);
    if (activeFault !== activeBefore || avoidsLeadership !== this.#avoidsLeadership) {
      this.#avoidsLeadership = avoidsLeadership;
      // The controller role moves after the partitions, because a new controller would first have to confirm again that
      // other brokers' disks work.
      quorum.step({ type: "disk", disk: { fault: activeFault, avoidsLeadership, confirmMs: this.#timings.stallMs } });
    }
    if (this.isStallConfirmed) loop.abandonDiskWaits();
  }

  nextDeadlineMs(): number {
    return this.#monitor.nextDeadlineMs;
  }

  #oldestWrite(): number | null {
    const { committedTicket, nextTicket } = this.#runtime.store;
    return committedTicket + 1 < nextTicket ? committedTicket + 1 : null;
  }

  #recordedFault(): DiskFault | null {
    return this.#parts.image().brokers.get(this.#runtime.config.nodeId)?.diskFault ?? null;
  }

  #describe(fault: DiskFault): string {
    switch (fault) {
      case "stalled":
        return `stalled: no commit has finished for ${this.#timings.stallMs} ms`;
      case "unreadable":
        return "unreadable: reads hang or keep failing";
      case "full":
        return "nearly full: writes are rejected";
    }
  }
}

function hasRoom(freeBytes: number): boolean {
  return freeBytes >= FREE_BYTES_MIN * RESUME_FACTOR;
}
