/** What the generated topologies lack: records that are out of order within their own source partition. */
import { expect, test } from "vitest";
import { SimulatedRun } from "../../test/simulated-run.ts";
import { StreamsBuilder } from "../dsl/streams-builder.ts";
import { TableDeletions } from "../dsl/table-deletions.ts";
import { toBinaryString } from "../serdes/binary-string.ts";
import type { StoreHost, TaskStore } from "../core/state.ts";
import { MemoryStorage } from "../stores/memory-storage.ts";

type Update = readonly [partition: number, value: string | null, timestampMs: number];

/** The last change of the table's only key, in each of several races. */
function lastChanges(updates: readonly Update[]) {
  const changes = [1, 2, 3, 4, 5, 6, 7, 8].map((seed) => {
    const builder = new StreamsBuilder();
    builder
      .stream("in")
      .selectKey(() => "k")
      .toTable({ store: "rows" })
      .toStream()
      .to("out");
    const conditions = { seed, partitionCount: 3, cacheBytes: 0, commitRecords: 2, raceRecords: 3, directory: null };
    const run = new SimulatedRun(builder.build(), conditions);
    for (const [partition, value, timestampMs] of updates)
      run.append("in", partition, { key: "x", value, timestampMs, headers: [] });
    run.run();
    const records = run.log("out", run.partitionOf("k"));
    expect(records.flatMap(({ headers }) => headers)).toEqual([]);
    const { value } = records.at(-1)!;
    return value && toBinaryString(value);
  });
  return [...new Set(changes)];
}

test("SM17: the records of one source partition keep their order, whatever their timestamps", () => {
  expect(
    lastChanges([
      [0, "1", 90],
      [0, "2", 50],
      [0, "3", 70],
      [1, "4", 10],
    ]),
  ).toEqual(["3"]);
  expect(
    lastChanges([
      [0, "1", 90],
      [0, null, 50],
      [1, "3", 10],
    ]),
  ).toEqual([null]);
});

test("SM17, SM18: across partitions the latest timestamp wins, also that of a tombstone", () => {
  expect(
    lastChanges([
      [0, "1", 30],
      [1, "2", 20],
      [2, "3", 10],
    ]),
  ).toEqual(["1"]);
  expect(
    lastChanges([
      [0, "1", 10],
      [1, null, 30],
      [2, "3", 20],
    ]),
  ).toEqual([null]);
});

test("SM18: a deletion is restored from the changelog, and forgotten after a day", () => {
  const open = (log: StoreHost["log"]) => {
    const storage = new MemoryStorage();
    return new TableDeletions({} as TaskStore, { table: (part) => storage.table("rows", part), log } as StoreHost);
  };
  const restored = open(() => undefined);
  const deletions = open((key, value, timestampMs) => restored.restore(key, value, timestampMs));
  const remembered = () => [deletions, restored].map((store) => ["a", "b"].map((key) => store.deletedMs(key)));
  deletions.note("a", 7, 1_000);
  deletions.note("b", 8, 86_400_000);
  expect(remembered()).toEqual([
    [7, 8],
    [7, 8],
  ]);
  deletions.note("c", 9, 86_402_000);
  expect(remembered()).toEqual([
    [-1, 8],
    [-1, 8],
  ]);
});
