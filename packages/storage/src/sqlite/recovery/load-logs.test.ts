import { Offset, randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { LOG, LocalStorage, numbers } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { transact } from "../files/file-maintenance.ts";
import { type LogState, newLogState, type SideTables } from "../writing/log-state.ts";
import { saveWholeLog } from "../writing/op-writer.ts";
import { loadSideTables, loadStates } from "./load-logs.ts";

/** Each retention class has its own active file. */
const LOGS_IN_OWN_FILES = [LOG, descriptor(18, "delete:1000:-1"), descriptor(19, "compact")];

/**
 * A crash during a move leaves a log's row in two files, and the later one has the higher generation. If the log was
 * then deleted and created again, its newest row has a higher id but a lower generation. Oldest first:
 */
const VERSIONS = [
  { idStep: 0, generation: 30 },
  { idStep: 0, generation: 31 },
  { idStep: 1, generation: 2 },
  { idStep: 1, generation: 3 },
];

test.each([1, 2, 3])("every log is loaded from its newest row, whichever file has it (seed %i)", (seed) => {
  const random = seededRandom(seed);
  const take = <Item>(items: Item[]) => items.splice(randomBelow(random, items.length), 1)[0]!;
  const local = new LocalStorage();
  local.commit(...LOGS_IN_OWN_FILES.slice(1).map((log) => ({ type: "create", descriptor: log }) as const));
  const files = LOGS_IN_OWN_FILES.map((log) => local.activeFile(log));
  const newest: LogState[] = [];
  const superseded: string[] = [];
  const sideTables = new Map<LogState, SideTables>();

  for (const partition of numbers(40, 52)) {
    const [freeFiles, freeVersions] = [[...files], [...VERSIONS]];
    const chosen = Array.from({ length: 1 + randomBelow(random, files.length) }, () => take(freeVersions));
    const versions = VERSIONS.filter((version) => chosen.includes(version));
    for (const version of versions) {
      const file = take(freeFiles);
      const logStart = 1_000 + randomBelow(random, 1_000);
      const state: LogState = {
        ...newLogState(10 * partition + version.idStep, descriptor(partition), file.fileNo, version.generation),
        logStart,
        tailFrom: logStart + 10,
        cleanedTo: logStart + 20,
        highWatermark: logStart + 30,
        logEnd: logStart + 40,
        cleanings: 7,
        tailBytes: 900,
        tailMaxTimestampMs: 50_000,
        maxTimestampMs: 60_000,
      };
      // Beyond `EPOCH_ROWS_MAX`, the older epochs are packed.
      const epochs = numbers(5, 7 + randomBelow(random, 10)).map((epoch) => ({
        epoch,
        startOffset: Offset(logStart + epoch),
      }));
      const side = { epochs, producers: [], purgedTo: Offset(logStart + 15) };
      transact(local.shards, file, 4, () => saveWholeLog(file, state, side));
      sideTables.set(state, side);
      if (version === versions.at(-1)) newest.push(state);
      else superseded.push(`${state.id} in ${file.fileNo}`);
    }
  }

  const { logs, stale, nextPartitionId } = loadStates(local.shards);
  expect(newest.map((state) => logs.get(state.descriptor.key))).toEqual(newest);
  expect(stale.map(({ id, file }) => `${id} in ${file.fileNo}`).toSorted()).toEqual(superseded.toSorted());
  expect(nextPartitionId).toBe(newest.at(-1)!.id + 1);
  for (const [{ id, fileNo }, side] of sideTables) {
    const file = local.shards.activeFile(fileNo);
    expect(loadSideTables(file).get(id)).toEqual(side);
    expect([...loadSideTables(file, id)]).toEqual([[id, side]]);
  }
});
