/** Start-up: examines every newest file that was set aside or is missing, while a log depends on it (DF18 to DF21). */
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { counted, type Logger } from "@vitrine/core";
import { describeError, isBusy, isDamage, isOutOfSpace } from "../disk/disk-errors.ts";
import { isIoError } from "../disk/read-errors.ts";
import { METADATA_FILE_NO, parseDataFileName } from "../files/file-names.ts";
import type { FileEntry, Shards } from "../files/shards.ts";
import type { Findings, OpenOptions } from "../recovery/examine.ts";
import { loadSideTables } from "../recovery/load-logs.ts";
import { EntryReader } from "../staging/entry-reader.ts";
import type { StagedFile } from "../staging/replay.ts";
import { type LogState, NO_SIDE_TABLES, type SideTables } from "../writing/log-state.ts";
import type { Storage } from "../writing/storage.ts";
import { applySalvage } from "./apply-salvage.ts";
import { type SalvagePlan, planSalvage } from "./plan-salvage.ts";
import { SalvageSource, type SourceLog, withPacked } from "./salvage-source.ts";
import { SetAsideFile } from "./set-aside-file.ts";
import { segmentsIn } from "../writing/segments.ts";

/** The mark of a log that is empty or does not exist. */
const EMPTY_MARK = "0 -1";

interface Salvaging {
  readonly storage: Storage;
  readonly logger: Logger;
  /** Null unless the file was lost since the last start. Later entries do not build on it. */
  readonly staged: StagedFile | null;
}

/** Must precede the removal of unreferenced files, to which a salvaged log may refer. */
export function salvageFiles(
  storage: Storage,
  { found, losses, staged }: Findings,
  { acceptsLoss = false }: OpenOptions,
  logger: Logger,
): void {
  if (losses.setAside.length === 0) return;
  const files = losses.setAside.map((stored) => new SetAsideFile(stored)).toSorted((a, b) => a.fileNo - b.fileNo);
  // New losses go first: they have rolled logs back, which would look like a change to the earlier ones.
  for (const isNew of [true, false]) {
    const group = files.filter((file) => found.lostFiles.some(({ fileNo }) => fileNo === file.fileNo) === isNew);
    for (const file of group) settleChanged(storage, file);
    // After a crash during salvage, its own changes must not settle the logs.
    if (group.length > 0) losses.saveSetAside(files);
    for (const file of group) salvageFile({ storage, logger, staged: isNew ? staged : null }, file);
  }
  for (const file of files) {
    for (const key of file.logs.keys()) file.logs.set(key, markOf(storage, storage.writer.logs.get(key)));
    if (!file.isNeeded || acceptsLoss) continue;
    const logs = file.stored.settled === null ? counted(file.logs.size, "log") : "the logs of its retention class";
    logger(
      "warn",
      `${join(storage.shards.dir, file.name)} may hold records of ${logs} that this node lacks. It is examined at ` +
        "every start, so a good copy of it can be put back.",
    );
  }
  losses.saveSetAside(acceptsLoss ? [] : files);
}

/** Appending, truncating and assuming a leader epoch each change it. */
function markOf(storage: Storage, log: LogState | undefined): string {
  return log ? `${log.logEnd} ${sideOf(storage.shards, log).epochs.at(-1)?.epoch ?? -1}` : EMPTY_MARK;
}

function sideOf(shards: Shards, { id, fileNo }: LogState): SideTables {
  return loadSideTables(shards.activeFile(fileNo), id).get(id) ?? NO_SIDE_TABLES;
}

/** Settles the logs that have changed, whose release a crash may have kept off the disk, and clears the other marks. */
function settleChanged(storage: Storage, file: SetAsideFile): void {
  const { shards, writer } = storage;
  for (const key of new Set([...file.logs.keys(), ...writer.logs.keys()])) {
    const log = writer.logs.get(key);
    if (!file.isUnsettled(key) || log?.fileNo === METADATA_FILE_NO) continue;
    const isListed = file.logs.has(key);
    const mark = isListed ? file.logs.get(key) : file.isUnexamined ? null : EMPTY_MARK;
    // Such a log has left the shard, and its batches in the file may have been truncated since.
    const isElsewhere = !isListed && log !== undefined && !file.mayBeOfShard(shards.activeFile(log.fileNo).shard);
    if (isElsewhere || (mark !== null && mark !== markOf(storage, log))) file.settle(key);
    else file.logs.set(key, null);
  }
  file.isUnexamined = false;
}

/** Every copy of a file: under its own name if it was put back, and under the names of `setAside`. */
function copiesOf(dir: string, fileNo: number): FileEntry[] {
  return readdirSync(dir)
    .toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1))
    .flatMap((name) => {
      const parsed = parseDataFileName(name.replace(/(?:\.\d+)?\.orphan$/, ""));
      return parsed?.fileNo === fileNo ? [{ ...parsed, path: join(dir, name) }] : [];
    });
}

function salvageFile(salvaging: Salvaging, file: SetAsideFile): void {
  const { shards } = salvaging.storage;
  if (shards.isActive(file.fileNo) && shards.activeFile(file.fileNo).commits >= file.commits)
    // It was put back before its shard got another file, and is simply in use again.
    return file.limitTo(new Set());
  const copies = copiesOf(shards.dir, file.fileNo).filter(
    ({ path }) => !shards.isActive(file.fileNo) || path.endsWith(".orphan"),
  );
  const wasMissing = file.name.includes("*");
  const orphan = copies.find(({ path }) => path.endsWith(".orphan"));
  if (orphan && !wasMissing) file.name = basename(orphan.path);
  for (const copy of copies) {
    if (!file.isNeeded) return;
    let source: SalvageSource | undefined;
    try {
      shards.closeSealed(file.fileNo);
      source = new SalvageSource(copy, (fileNo) => shards.pathOf(fileNo));
      // Without its commit count, only the file that was set aside is known to be current.
      const isCurrent = source.meta ? source.meta.commits >= file.commits : !wasMissing && copies.length === 1;
      salvageCopy(salvaging, file, source, isCurrent);
    } catch (error) {
      if (!isDamage(error) && !isIoError(error) && !isOutOfSpace(error) && !isBusy(error)) throw error;
      salvaging.logger("warn", `${copy.path} could not be salvaged (${describeError(error)}).`);
    } finally {
      source?.close();
    }
  }
}

function salvageCopy(salvaging: Salvaging, file: SetAsideFile, source: SalvageSource, isCurrent: boolean): void {
  const { storage, logger } = salvaging;
  const { shards, writer } = storage;
  if (isCurrent && source.hasAllLogs) file.limitTo(new Set(source.logs.keys()));
  for (const key of source.logs.keys()) if (file.isUnsettled(key)) file.logs.set(key, null);
  const plans: SalvagePlan[] = [];
  for (const key of file.logs.keys()) {
    const state = writer.logs.get(key);
    // Partition ids are never reused, so the earlier state identifies a log whose name the file has lost.
    const log: SourceLog | undefined =
      source.logs.get(key) ??
      (state && !source.hasAllLogs ? { id: state.id, descriptor: state.descriptor, row: null } : undefined);
    // A higher id belongs to a later log: normally the empty one that the broker has created since.
    if (!log || (state && state.id > log.id && state.logEnd > 0)) continue;
    const known =
      state?.id === log.id
        ? {
            state: { ...state, segments: [...segmentsIn(state.segments)] },
            side: withPacked(sideOf(shards, state), state),
          }
        : null;
    const plan = planSalvage({ shards, source, log, known, isCurrent });
    if (plan) plans.push(plan);
  }
  const changes = plans.filter(({ isChange }) => isChange);
  applySalvage(storage, source, changes);
  const complete = plans.filter(
    ({ state, isComplete }) => isComplete && isCurrent && source.logs.has(state.descriptor.key),
  );
  replayStaged(salvaging, source, complete);
  for (const { state } of complete) file.settle(state.descriptor.key);
  if (changes.length > 0)
    logger("warn", `${counted(changes.length, "log")} took intact records from ${source.entry.path}.`);
}

/** A log that is salvaged completely has the state on which the remaining entries of staging.db build. */
function replayStaged({ storage, staged }: Salvaging, { meta }: SalvageSource, plans: readonly SalvagePlan[]): void {
  if (!staged || !meta) return;
  const { memory } = staged;
  const { baseline } = new EntryReader(memory, () => false).read(0, memory.byteLength);
  const base = baseline?.files.find(({ shard }) => shard === meta.shard);
  if (!baseline || !base || (meta.file_no - base.fileNo || meta.commits - base.commits) < 0) return;
  const keys = new Set<string>(plans.filter(({ isAtFileEnd }) => isAtFileEnd).map(({ state }) => state.descriptor.key));
  const indexed = Math.max(baseline.sequence, meta.staged_sequence ?? 0);
  const reader = new EntryReader(memory, (key, sequence) => sequence > indexed && keys.has(key));
  const { writeBatch } = reader.read(0, memory.byteLength).finish();
  storage.replay({ sequence: storage.shards.stagedSequence, writeBatch });
  for (const file of storage.shards.active) file.sync();
}
