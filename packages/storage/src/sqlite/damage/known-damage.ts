/** Remembers where damage was found, and checks those ranges again at start-up (DF1). */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { countOffsets, type OffsetRange, withRange } from "@vitrine/storage/log";
import { isBusy, isFull } from "../disk/disk-errors.ts";
import { DAMAGE_FILE, rollbackJournalPath } from "../files/file-names.ts";
import { readDispensableJsonFile, writeJsonFile } from "../files/json-file.ts";
import type { Shards } from "../files/shards.ts";
import { ReadFiles } from "../reading/read-files.ts";
import { layoutOf, type LogState } from "../writing/log-state.ts";
import { checkRange } from "./check-range.ts";
import { extentsIn } from "../reading/plan-extents.ts";
import { type Segment, segmentsIn } from "../writing/segments.ts";

/** Maximum ranges stored per log. The scrub rediscovers the others. */
const RANGES_MAX = 256;
/** A range that starts with this much intact data is left to the scrub. */
const RECHECK_BYTES = 1024 * 1024;
/** Start-up opens only the newest sealed files, so that its duration does not depend on the amount of data. */
const OPENED_FILES_MAX = 32;
/** With more damaged logs, changes wait for `flush`: rewriting the file for each would take quadratic time. */
const SAVED_AT_ONCE_LOGS_MAX = 16;

type RangesByLog = Map<string, readonly OffsetRange[]>;

export class KnownDamage {
  readonly #shards: Shards;
  readonly #path: string;
  readonly #warn: (message: string) => void;
  readonly #ranges: RangesByLog = new Map();
  #isDirty = false;

  constructor(shards: Shards, warn: (message: string) => void) {
    this.#shards = shards;
    this.#path = join(shards.dir, DAMAGE_FILE);
    this.#warn = warn;
  }

  add(key: string, range: OffsetRange): void {
    const before = this.#ranges.get(key) ?? [];
    const after = withRange(before, range);
    if (countOffsets(after) === countOffsets(before)) return;
    this.#ranges.set(key, after.slice(-RANGES_MAX));
    this.#isDirty = true;
    if (this.#ranges.size <= SAVED_AT_ONCE_LOGS_MAX) this.flush();
  }

  flush(): void {
    if (this.#isDirty) this.#save();
    this.#isDirty = false;
  }

  /** Returns the damage in the remembered ranges, and in sealed files that are missing, unreadable or outdated. */
  load(logs: ReadonlyMap<string, LogState>, liveFileNos: Iterable<number>): RangesByLog {
    const stored = readDispensableJsonFile(this.#path);
    const remembered = new Map(typeof stored === "string" ? [] : (stored as { logs: [string, OffsetRange[]][] }).logs);
    const shards = this.#shards;
    const files = new ReadFiles();
    try {
      // Opening a file also rolls back an interrupted upgrade, which the read-only readers cannot do.
      const opened = shards.sealedFiles.filter(
        ({ path }, at, all) => at >= all.length - OPENED_FILES_MAX || existsSync(rollbackJournalPath(path)),
      );
      const commits = new Map(opened.map(({ fileNo }) => [fileNo, shards.sealedCommits(fileNo)]));
      const suspects = [...liveFileNos].filter((fileNo) => commits.has(fileNo) || !shards.files.has(fileNo));
      const mayBeDamaged = ({ packed }: Segment) =>
        !packed || suspects.some((fileNo) => fileNo >= packed.lowestFileNo && fileNo <= packed.highestFileNo);
      for (const [key, log] of logs) {
        for (const range of remembered.get(key) ?? []) this.#check(files, log, range);
        for (const { packed, fromOffset, untilOffset } of log.segments)
          if (packed && !packed.block.bytes)
            this.#check(files, log, { from: Offset(fromOffset), upTo: Offset(untilOffset) });
        for (const { fileNo, fileCommits, fromOffset, untilOffset } of segmentsIn(log.segments.filter(mayBeDamaged))) {
          if (shards.files.has(fileNo) && (commits.get(fileNo) ?? Infinity) >= fileCommits) continue;
          this.#check(files, log, { from: Offset(fromOffset), upTo: Offset(untilOffset) });
          // A truncated or outdated file lacks its end, which the first check may not reach.
          this.#check(files, log, { from: Offset(untilOffset - 1), upTo: Offset(untilOffset) });
        }
      }
      if (stored !== "missing" || this.#ranges.size > 0) this.#save();
    } catch (error) {
      if (!isFull(error) && !isBusy(error)) throw error;
      this.#warn(`The older files of ${shards.dir} could not be checked at start-up: ${String(error)}.`);
    } finally {
      files.forgetAll();
    }
    return this.#ranges;
  }

  #check(files: ReadFiles, log: LogState, range: OffsetRange): void {
    const { key } = log.descriptor;
    const upTo = Math.min(range.upTo, log.logEnd);
    const extents = extentsIn(layoutOf(log), range.from, upTo).map((extent) => ({
      ...extent,
      path: this.#shards.pathOf(extent.fileNo),
    }));
    for (let from: number = range.from; from < upTo;) {
      const { damage, next } = checkRange(files, { partitionId: log.id, extents, from, upTo, maxBytes: RECHECK_BYTES });
      if (!damage) return;
      this.#shards.markDamaged(damage.fileNo, damage.cause);
      const found = { from: damage.range.from, upTo: Offset(Math.min(next, log.logEnd)) };
      this.#ranges.set(key, withRange(this.#ranges.get(key) ?? [], found));
      from = next;
    }
  }

  #save(): void {
    try {
      if (this.#ranges.size === 0) rmSync(this.#path, { force: true });
      else writeJsonFile(this.#path, { logs: [...this.#ranges] }, { flush: false });
    } catch (error) {
      this.#warn(
        `${this.#path} could not be written (${String(error)}); after a restart, the scrub finds the damage again.`,
      );
    }
  }
}
