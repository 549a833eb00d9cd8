/** Decides which work on the data files is due, and runs it in bounded steps. The caller handles disk errors. */
import { performance } from "node:perf_hooks";
import { TimestampRepair } from "../recovery/timestamp-repair.ts";
import type { Damage, FromStorage } from "../transfer/messages.ts";
import type { OpWriter } from "../writing/op-writer.ts";
import { copyForwardStep, deadActiveFiles, rotate, shouldRotate } from "./file-maintenance.ts";
import { METADATA_SHARD } from "./file-names.ts";
import type { ShardFile } from "./shard-file.ts";
import type { Shards } from "./shards.ts";
import { SpaceReclaimer } from "./space-reclaimer.ts";
import { packStep } from "./state-packing.ts";

/** The time budgets for timestamp repair at startup and in each maintenance step. */
const STARTUP_REPAIR_MS = 250;
const REPAIR_STEP_MS = 10;
/** Layouts refer to shared buffers, and posting a message takes quadratic time in their number. */
const LAYOUTS_PER_MESSAGE = 100;
/** Counting the live bytes visits every log, and blocks are replaced too often to count after each. */
const RECLAIM_AFTER_BLOCKS_MS = 30_000;

interface MaintenancePort {
  /** Commits the writer's open transactions. */
  readonly commit: () => void;
  readonly post: (message: FromStorage) => void;
  readonly onDamage: (key: string, damage: Damage) => void;
}

export class Maintenance {
  readonly #shards: Shards;
  readonly #writer: OpWriter;
  readonly #port: MaintenancePort;
  readonly #reclaimer: SpaceReclaimer;
  /** Records were deleted, so a file may have no live batches left. */
  #isReclaimDue = true;
  #isPackingDue = true;
  #reclaimByMs = Infinity;
  #hasChangedFile = false;
  #hasYielded = false;
  /** Set while files of an earlier version are being repaired. */
  #timestampRepair: TimestampRepair | null = null;

  constructor(shards: Shards, writer: OpWriter, port: MaintenancePort) {
    this.#shards = shards;
    this.#writer = writer;
    this.#port = port;
    this.#reclaimer = new SpaceReclaimer(shards);
  }

  /** Call it when a file may have become partly or entirely dead, or damaged, or a log has changed its active file. */
  schedule(): void {
    this.#isReclaimDue = true;
    this.#isPackingDue = true;
    this.#reclaimByMs = Infinity;
    this.#reclaimer.onDeletion();
  }

  /** Call it when producer blocks were replaced, because they may have been the last live data of a file. */
  onBlocksChanged(): void {
    this.#reclaimByMs = Math.min(this.#reclaimByMs, performance.now() + RECLAIM_AFTER_BLOCKS_MS);
  }

  step(): "idle" | "finished" | "unfinished" {
    this.#rotateDueFiles();
    // The commits that have waited for a file change come first, but constant changes must not stop all maintenance.
    this.#hasYielded = this.#hasChangedFile && !this.#hasYielded;
    this.#hasChangedFile = false;
    if (this.#hasYielded) return "unfinished";
    const nowMs = performance.now();
    if (nowMs >= this.#reclaimByMs) this.schedule();
    const isReclaimDue = this.#isReclaimDue || this.#timestampRepair !== null || this.#reclaimer.isDue(nowMs);
    if (!isReclaimDue && !this.#isPackingDue) return "idle";
    // Reclaiming comes first, because packing needs space.
    const isReclaiming = isReclaimDue && this.#reclaim(nowMs);
    return this.#pack() || isReclaiming ? "unfinished" : "finished";
  }

  /** Call it after each megabyte of batches, so that packing keeps up with rotation under any load. */
  afterWrites(): void {
    this.#pack();
    this.#rotateDueFiles();
  }

  /** Starts repairing the indexed timestamps of earlier versions. Later steps finish what exceeds the budget. */
  repairTimestamps(newestTimestamp: (batch: Uint8Array) => number): void {
    this.#timestampRepair = new TimestampRepair(this.#shards, this.#writer, newestTimestamp);
    this.#repairFor(STARTUP_REPAIR_MS);
  }

  /** metadata.db is never sealed. The next start rebuilds it if it is damaged. */
  seal(files: readonly ShardFile[]): void {
    for (const file of files) {
      if (file.shard === METADATA_SHARD) continue;
      rotate(this.#shards, this.#writer, file);
      this.schedule();
      this.postMoved();
    }
  }

  /** Reports the changed layouts to the readers, and then the deleted files. */
  postMoved(unlinked: readonly number[] = []): void {
    const layouts = this.#writer.takeLayouts();
    while (layouts.length > LAYOUTS_PER_MESSAGE)
      this.#port.post({ type: "moved", layouts: layouts.splice(-LAYOUTS_PER_MESSAGE), added: [], unlinked: [] });
    this.#port.post({ type: "moved", layouts, added: [], unlinked });
  }

  #rotateDueFiles(): void {
    const shards = this.#shards;
    const files = shards.active.filter(({ shard }) => shard !== METADATA_SHARD);
    for (const file of files) if (file.journal === "rollback" && file.wantedJournal === "wal") file.beginWal();
    const due = files.filter(
      (file) => shards.isDamaged(file.fileNo) || (shouldRotate(file, shards.options) && file.hasBatches),
    );
    this.seal(due);
    this.#hasChangedFile ||= due.length > 0;
  }

  #pack(): boolean {
    this.#isPackingDue &&= packStep(this.#shards, this.#writer, this.#port.commit);
    if (!this.#isPackingDue) return false;
    // Merged blocks may have been the last live data of a file.
    this.#isReclaimDue = true;
    this.postMoved();
    return true;
  }

  #reclaim(nowMs: number): boolean {
    const live = this.#writer.liveBytesByFile();
    if (this.#reclaimer.isDue(nowMs)) this.#reclaimer.check(live, nowMs);
    this.seal(deadActiveFiles(this.#shards, live, this.#reclaimer));
    this.#unlinkDead(live);
    // Finish the repair first, so that wrong timestamps are not copied forward.
    if (this.#repairFor(REPAIR_STEP_MS)) return true;
    this.#isReclaimDue = copyForwardStep(this.#shards, this.#writer, live, this.#reclaimer.emptied, this.#port);
    if (this.#isReclaimDue) this.postMoved();
    return this.#isReclaimDue;
  }

  /** True while there are more timestamps to repair. */
  #repairFor(budgetMs: number): boolean {
    if (!this.#timestampRepair) return false;
    if (!this.#timestampRepair.step(budgetMs, this.#port.commit)) this.#timestampRepair = null;
    this.postMoved();
    return this.#timestampRepair !== null;
  }

  #unlinkDead(live: ReadonlyMap<number, number>): void {
    const shards = this.#shards;
    const dead = shards.sealedFiles.filter(({ fileNo }) => (live.get(fileNo) ?? 0) === 0);
    if (dead.length === 0) return;
    // Sync the commits that made these files dead first. Losing them would leave references to deleted files.
    if (shards.options.durability === "os" && !shards.options.ephemeral) for (const file of shards.active) file.sync();
    for (const { fileNo } of dead) shards.unlink(fileNo);
    this.postMoved(dead.map(({ fileNo }) => fileNo));
  }
}
