import { expect, test } from "vitest";
import { type Relation, type RowChange, type Tuple, UNCHANGED } from "../database/pgoutput.ts";
import { ChunkWindow, visibilityOf } from "./chunk-window.ts";
import { afterSignal, progressOf, storedProgress } from "./progress.ts";
import { parseSignal } from "./signal.ts";

const relationOf = (...names: string[]): Relation => ({
  oid: 1,
  schema: "s",
  name: "t",
  identity: "d",
  columns: names.map((name) => ({ name, typeOid: 25, typeModifier: -1, isIdentity: name === "id" })),
});
const relation = relationOf("id", "n", "large");
const ROWS = ["a", "b"].map((id) => [id, "0", `large ${id}`]);

function change(id: number, op: RowChange["op"], before: Tuple | null, after: Tuple | null): RowChange {
  const transaction = { id, commitLsn: 0n, commitTimeUs: 0, previousLsn: null, origin: null };
  return { op, relation, transaction, change: 1, lsn: 0n, before, after };
}

function read(window: ChunkWindow, snapshot: string, later: readonly RowChange[] = []) {
  const chunk = { relation, rows: ROWS, sees: visibilityOf(snapshot) };
  window.watch(1);
  window.open(chunk);
  for (const one of later) window.observe(one);
  return window.close(chunk)?.map(({ tuple }) => tuple) ?? null;
}

test.each<[string, RowChange, unknown]>([
  ["an update that it saw", change(6, "u", null, ["b", "old", "x"]), ROWS],
  ["an update", change(5, "u", null, ["b", "1", UNCHANGED]), [ROWS[0], ["b", "1", "large b"]]],
  ["a key change", change(7, "u", ["b"], ["c", "0", UNCHANGED]), [ROWS[0], ["c", "0", "large b"]]],
  ["a delete", change(7, "d", ["b"], null), [ROWS[0]]],
  ["a truncation", change(7, "t", null, null), []],
  ["a new column", { ...change(7, "d", ["b"], null), relation: relationOf("id", "added") }, null],
])("IS3 IS4 a chunk after %s, streamed before or after its query", (_, one, rows) => {
  expect(read(new ChunkWindow(), "5:7:5", [one])).toEqual(rows);
  const window = new ChunkWindow();
  window.watch(1);
  window.observe(one);
  expect(read(window, "5:7:5")).toEqual(rows);
});

test("IS4 a chunk is read again until it sees the transactions that were not retained", () => {
  const window = new ChunkWindow();
  window.observe(change(5, "d", ["x"], null));
  expect(read(window, "5:7:5")).toBeNull();
  expect(read(window, "7:7:")).toEqual(ROWS);
  expect(
    read(
      window,
      "7:7:",
      Array.from({ length: 20_000 }, () => change(7, "d", ["x"], null)),
    ),
  ).toBeNull();
  expect(read(window, "8:8:")).toEqual(ROWS);
});

test("IS3 transaction ids wrap around", () => {
  const sees = visibilityOf(`${2 ** 32 - 1}:${2 ** 32 + 4}:${2 ** 32 - 1}`);
  expect([2 ** 32 - 2, 2 ** 32 - 1, 3, 4].map(sees)).toEqual([true, false, true, false]);
});

test("IS1 IS5 signals queue, pause and remove tables", () => {
  const captured = ["s.a", "s.b", "s.My.Table"].map((table, oid) => ({ oid, table }));
  let stored: string | undefined;
  const send = (type: string, ...tables: string[]) => {
    const signal = parseSignal(`${type}-snapshot`, { "data-collections": tables })!;
    stored = storedProgress(afterSignal(progressOf(stored), signal, captured));
    return [progressOf(stored).paused, ...progressOf(stored).tables.map(({ oid }) => oid)];
  };
  expect(send("execute", '"s"."My.Table"', "s.[ab]", "s.A")).toEqual([false, 2, 0, 1]);
  expect(send("pause")).toEqual([true, 2, 0, 1]);
  expect(send("stop", "s.a")).toEqual([true, 2, 1]);
  expect(send("stop")).toEqual([false]);
  expect(stored).toBeUndefined();
});

test.each([
  ["{}", /names no table/],
  ['{"data-collections":"s.a"}', /must be an array/],
  ['{"type":"blocking"}', /use incremental/],
])("IS1 the signal data %s is rejected", (data, message) => {
  expect(() => parseSignal("execute-snapshot", data)).toThrow(message);
});
