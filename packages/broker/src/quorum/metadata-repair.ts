/** Repairs this node's copy of the metadata log while it runs, and reports the recovery of a voter (DG10 to DG12). */
import { invariant, type Offset } from "@vitrine/core";
import type { OffsetRange } from "@vitrine/storage/log";
import type { Runtime } from "../runtime/runtime.ts";
import type { MetadataLog } from "./metadata-log.ts";
import type { Quorum } from "./quorum.ts";

export class MetadataRepair {
  repairs = 0;
  readonly #runtime: Runtime;
  readonly #quorum: Quorum;
  readonly #metadata: MetadataLog;
  #isSnapshotSuspect = false;
  #wasRecovering = false;
  #mustAcknowledge: boolean;
  #blocked: { readonly epoch: number; readonly sinceMs: number } | null = null;

  constructor(runtime: Runtime, quorum: Quorum, metadata: MetadataLog) {
    this.#runtime = runtime;
    this.#quorum = quorum;
    this.#metadata = metadata;
    this.#mustAcknowledge = runtime.store.lostMetadata;
  }

  /** An empty range stands for the snapshot. */
  onDamaged({ from, upTo }: OffsetRange): void {
    if (from >= upTo || from < this.#metadata.position) this.#isSnapshotSuspect = true;
    // Followers cannot fetch these records, so this leader could never commit them.
    if (upTo > this.#quorum.log.highWatermark) this.#resign();
  }

  /** The replay cannot read the batch at this offset. It retries regardless. */
  onUnreadable(offset: Offset): void {
    const { config, logger, nowMs } = this.#runtime;
    invariant(
      this.#hasOtherVoters(),
      `the metadata log is corrupt at offset ${offset}, and node ${config.nodeId} is the only controller; restore a backup`,
    );
    this.#resign();
    // Wait two election timeouts, so that a leader that is also damaged resigns first. It may need the records that a
    // truncation removes.
    if (this.#blockedTimeouts() < 2 || !this.#quorum.raft.refetchFrom(offset, nowMs)) return;
    this.repairs += 1;
    logger("warn", `fetching the metadata log again from offset ${offset}, where this node's copy is corrupt`);
    this.#quorum.step({ type: "tick" });
  }

  tick(): void {
    const damagedFrom = this.#quorum.log.damaged[0]?.from ?? Infinity;
    if (this.#isSnapshotSuspect || damagedFrom < this.#metadata.position) this.#replaceWithSnapshot();
    const { store, logger } = this.#runtime;
    const { isRecovering } = this.#quorum.raft;
    if (isRecovering && !this.#wasRecovering)
      logger(
        "warn",
        "this controller has lost part of its metadata log, and does not vote until it has recovered; that needs " +
          "every other controller, so start any that are stopped",
      );
    if (!isRecovering && this.#wasRecovering) logger("info", "this controller has recovered and votes again");
    this.#wasRecovering = isRecovering;
    if (isRecovering || !this.#mustAcknowledge) return;
    this.#mustAcknowledge = false;
    this.#runtime.afterThisTurn(() => store.acknowledgeLoss("metadata"));
  }

  /** The image in memory is a good copy of everything that has been applied. */
  #replaceWithSnapshot(): void {
    const snapshot = this.#metadata.currentSnapshot();
    // After a crash, the checkpointed high watermark can be below the loaded snapshot.
    if (snapshot === null || snapshot.endOffset > this.#quorum.log.highWatermark) return;
    this.#isSnapshotSuspect = false;
    this.repairs += 1;
    this.#runtime.store.saveSnapshot(snapshot);
    this.#quorum.log.setLogStartOffset(snapshot.endOffset);
    this.#runtime.logger("warn", `replaced damaged metadata below offset ${snapshot.endOffset} with a new snapshot`);
  }

  /** For how many election timeouts the log has been unreadable in the current epoch. */
  #blockedTimeouts(): number {
    const { nowMs, settings } = this.#runtime;
    const { epoch } = this.#quorum.raft.view();
    if (this.#blocked?.epoch !== epoch) this.#blocked = { epoch, sinceMs: nowMs };
    return (nowMs - this.#blocked.sinceMs) / settings.quorumElectionTimeoutMs;
  }

  /** The delay lets a successor fetch the readable end of the log, without which it could not win. */
  #resign(): void {
    if (!this.#hasOtherVoters() || this.#quorum.raft.view().role !== "leader" || this.#blockedTimeouts() < 0.5) return;
    this.#quorum.raft.resignAndBackOff(this.#runtime.nowMs);
    this.#quorum.drain();
  }

  #hasOtherVoters(): boolean {
    const { voters, nodeId } = this.#runtime.config;
    return voters.some((voter) => voter.nodeId !== nodeId);
  }
}
