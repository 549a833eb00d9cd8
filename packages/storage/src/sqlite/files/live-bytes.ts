import { blocksOf } from "../writing/log-blocks.ts";
import type { LogState } from "../writing/log-state.ts";
import { forEachInRun, type SegmentRun } from "../writing/segments.ts";

/** Counts the live batches and blocks of each file. A run of packed segments is read only when it comes or goes. */
export class LiveBytes {
  #runs = new Set<SegmentRun>();
  readonly #bytesOfRuns = new Map<number, number>();

  /** Returns the bytes by file number. Files that an unreadable block may refer to have Infinity, so they are kept. */
  count(logs: ReadonlyMap<string, LogState>): Map<number, number> {
    const live = new Map<number, number>();
    const runs = new Set<SegmentRun>();
    for (const log of logs.values()) {
      add(live, log.fileNo, log.tailBytes);
      for (const { fileNo, sizeBytes, packed } of log.segments) {
        if (!packed) add(live, fileNo, sizeBytes);
        else if (packed.block.bytes) runs.add(packed);
        else for (let kept = packed.lowestFileNo; kept <= packed.highestFileNo; kept++) live.set(kept, Infinity);
      }
      for (const { fileNos, bytes } of blocksOf(log))
        for (const fileNo of fileNos) add(live, fileNo, bytes?.length ?? Infinity);
    }
    for (const run of runs)
      if (!this.#runs.delete(run)) forEachInRun(run, (fileNo, bytes) => add(this.#bytesOfRuns, fileNo, bytes));
    for (const run of this.#runs) forEachInRun(run, (fileNo, bytes) => add(this.#bytesOfRuns, fileNo, -bytes));
    this.#runs = runs;
    for (const [fileNo, bytes] of this.#bytesOfRuns) add(live, fileNo, bytes);
    return live;
  }
}

function add(bytesByFile: Map<number, number>, fileNo: number, bytes: number): void {
  const sum = (bytesByFile.get(fileNo) ?? 0) + bytes;
  if (sum === 0) bytesByFile.delete(fileNo);
  else bytesByFile.set(fileNo, sum);
}
