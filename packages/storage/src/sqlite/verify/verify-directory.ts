/** Verifies a stopped log directory with the checks of the start-up and the scrub, and repairs nothing. */
import { readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { LogDescriptor, OffsetRange } from "@vitrine/storage/log";
import { checkRange } from "../damage/check-range.ts";
import { tryLockDirectory } from "../directory-lock.ts";
import { describeUnreadable, UnreadableFile } from "../disk/read-errors.ts";
import { DIRECTORY_FILE, MARKER_FILE, METADATA_FILE, missingFileName, parseDataFileName } from "../files/file-names.ts";
import { listDataFiles } from "../files/shards.ts";
import { ReadFiles } from "../reading/read-files.ts";
import { inspectDirectory } from "../recovery/inspect-directory.ts";
import type { Damage } from "../transfer/messages.ts";
import { layoutOf, type LogState, sizeOf } from "../writing/log-state.ts";
import { identityProblems, stagingProblems } from "./verify-small-files.ts";
import { extentsIn } from "../reading/plan-extents.ts";
import { loadBlocks } from "../recovery/load-blocks.ts";

export { acceptDirectoryLoss } from "../recovery/accept-loss.ts";

const STEP_BYTES = 4 * 1024 * 1024;

export interface VerifiedLog {
  readonly descriptor: LogDescriptor;
  readonly range: OffsetRange;
  readonly damage: readonly Damage[];
}

export function isLogDirectory(dir: string): boolean {
  return readdirSync(dir).some(
    (name) => [DIRECTORY_FILE, METADATA_FILE, MARKER_FILE].includes(name) || parseDataFileName(name) !== null,
  );
}

/** Holds the directory's lock until it is closed, so that no node starts meanwhile. */
export class DirectoryVerifier {
  /** Damage that cannot be attributed to offsets. */
  readonly problems: readonly string[];
  /** A node without peers would fail to start. */
  readonly needsDecision: boolean;
  readonly #dir: string;
  readonly #names: ReadonlySet<string>;
  readonly #lock: { close(): void };
  readonly #files = new ReadFiles();
  readonly #pathOf: (fileNo: number) => string;
  readonly #logs: readonly LogState[];

  /** Throws if the directory is in use, inaccessible or from a newer version. */
  constructor(dir: string) {
    this.#dir = dir;
    this.#names = new Set(readdirSync(dir));
    const lock = tryLockDirectory(dir);
    if (lock === null) throw new Error(`${dir} is in use; stop its node, or verify a backup`);
    this.#lock = lock;
    try {
      const identity = identityProblems(dir);
      const { losses, heads, metadata, marker } = inspectDirectory(dir, { hasPeers: false });
      const recoverable = [metadata, ...heads]
        .filter((file) => file.problem !== null && !losses.some(({ fileNo }) => fileNo === file.fileNo))
        .map(({ path, problem }) => `${path} is damaged (${problem}).`);
      // A log that has moved between shards is in two files, and the later row applies.
      const logs = heads
        .flatMap((head) => head.logs ?? [])
        .toSorted((a, b) => a.id - b.id || a.generation - b.generation);
      this.#logs = [...new Map(logs.map((log) => [log.descriptor.key, log])).values()];
      const paths = new Map(listDataFiles(this.#dir).map(({ fileNo, path }) => [fileNo, path]));
      this.#pathOf = (fileNo) => paths.get(fileNo) ?? join(this.#dir, missingFileName(fileNo));
      loadBlocks(this.#logs, this.#pathOf);
      const producerFileNos = this.#logs
        .flatMap(({ producerBlocks }) => producerBlocks)
        .flatMap(({ block }) => (block.bytes ? [] : block.fileNos));
      this.problems = [
        ...losses.map(({ message }) => message),
        ...recoverable,
        ...Array.from(new Set(producerFileNos), (no) => `${this.#pathOf(no)} has lost the state of idle producers.`),
        ...identity,
        ...stagingProblems(dir, marker.sequences),
      ];
      this.needsDecision = losses.some((loss) => loss.needsDecision);
    } catch (error) {
      this.close();
      throw error instanceof UnreadableFile ? new Error(describeUnreadable(dir, error), { cause: error }) : error;
    }
  }

  get sizeBytes(): number {
    return this.#logs.reduce((sum, log) => sum + sizeOf(log), 0);
  }

  /** Reads every batch. The values passed to `onBytes` add up to `sizeBytes`. */
  verifyLogs(onBytes: (bytes: number) => void): VerifiedLog[] {
    return this.#logs.map((log) => {
      const { id: partitionId, descriptor, logStart, logEnd: upTo } = log;
      const extents = extentsIn(layoutOf(log), 0, Infinity).map((extent) => ({
        ...extent,
        path: this.#pathOf(extent.fileNo),
      }));
      const damage: Damage[] = [];
      let leftBytes = sizeOf(log);
      for (let from = logStart; from < upTo;) {
        const step = checkRange(this.#files, { partitionId, extents, from, upTo, maxBytes: STEP_BYTES });
        from = step.next >= step.upTo ? upTo : step.next;
        if (step.damage) damage.push({ ...step.damage, range: { from: step.damage.range.from, upTo: Offset(from) } });
        const bytes = Math.min(step.bytes, leftBytes);
        leftBytes -= bytes;
        onBytes(bytes);
      }
      onBytes(leftBytes);
      return { descriptor, range: { from: Offset(logStart), upTo: Offset(upTo) }, damage };
    });
  }

  /** Also removes the empty files that reading has created. */
  close(): void {
    this.#files.forgetAll();
    for (const name of readdirSync(this.#dir)) {
      const path = join(this.#dir, name);
      if (this.#names.has(name)) continue;
      if (name.endsWith("-shm") || (name.endsWith("-wal") && statSync(path).size === 0)) rmSync(path);
    }
    this.#lock.close();
  }
}
