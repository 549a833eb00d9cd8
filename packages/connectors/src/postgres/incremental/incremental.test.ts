import { expect, test } from "vitest";
import { type Relation, type RowChange, type Tuple, UNCHANGED } from "../database/pgoutput.ts";
import { ChunkWindow, visibilityOf } from "./chunk-window.ts";
import { afterChunk, afterSignal, progressOf, storedProgress } from "./progress.ts";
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

const retyped = (type: object): RowChange => ({
  ...change(7, "d", ["b"], null),
  relation: { ...relation, columns: relation.columns.map((column) => ({ ...column, ...type })) },
});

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
  ["an insert", change(7, "c", null, ["b", "1", "x"]), ROWS],
  ["an update of another row", change(7, "u", null, ["z", "1", "x"]), ROWS],
  ["a delete without the key", change(7, "d", [undefined, "0"], null), null],
  ["a change of another table", { ...change(7, "t", null, null), relation: { ...relation, oid: 2 } }, ROWS],
  ["a new type", retyped({ typeOid: 1043 }), null],
  ["a new precision", retyped({ typeModifier: 8 }), null],
  ["a truncation", change(7, "t", null, null), []],
  ["a new column", { ...change(7, "d", ["b"], null), relation: relationOf("id", "added") }, null],
])("a chunk after %s, streamed before or after its query (IS3 IS4)", (_, one, rows) => {
  expect(read(new ChunkWindow(), "5:7:5", [one])).toEqual(rows);
  const window = new ChunkWindow();
  window.watch(1);
  window.observe(one);
  expect(read(window, "5:7:5")).toEqual(rows);
});

test("a chunk is read again until it sees the transactions that were not retained (IS4)", () => {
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

test("transaction ids wrap around (IS3)", () => {
  const sees = visibilityOf(`${2 ** 32 - 1}:${2 ** 32 + 4}:${2 ** 32 - 1}`);
  expect([2 ** 32 - 2, 2 ** 32 - 1, 3, 4].map(sees)).toEqual([true, false, true, false]);
});

test("signals queue, pause and remove tables (IS1 IS5)", () => {
  const captured = ["s.a", "s.b", "s.My.Table"].map((table, oid) => ({ oid, table }));
  let stored: string | undefined;
  const send = (type: string, ...tables: string[]) => {
    const signal = parseSignal(`${type}-snapshot`, { "data-collections": tables })!;
    stored = storedProgress(afterSignal(progressOf(stored), signal, captured));
    return [progressOf(stored).paused, ...progressOf(stored).tables.map(({ oid }) => oid)];
  };
  expect(send("execute", '"s"."My.Table"', "s.[ab]", "s.A")).toEqual([false, 2, 0, 1]);
  expect(send("pause")).toEqual([true, 2, 0, 1]);
  expect(send("stop", " s.a ", "s.z")).toEqual([true, 2, 1]);
  expect(send("stop")).toEqual([false]);
  expect(stored).toBeUndefined();
});

test.each([
  ["{}", /names no table/],
  ['{"data-collections":"s.a"}', /must be an array/],
  ["", /names no table/],
  ["[]", /data must be a JSON object/],
  ["1", /data must be a JSON object/],
  ['{"type":1}', /type must be a string, not 1/],
  ['{"data-collections":[1]}', /must be a string, not 1/],
  ['{"data-collections":["a"],"additional-conditions":[{}]}', /"filter"/],
  ['{"type":"blocking"}', /use incremental/],
])("the signal data %s is rejected (IS1)", (data, message) => {
  expect(() => parseSignal("execute-snapshot", data)).toThrow(message);
});

test("at most 10,000 changes and 32 Mi characters are retained, across chunks (IS4)", () => {
  const small = change(7, "d", ["x"], null);
  const large = change(7, "u", ["x", null], ["x", "v".repeat(16 * 1024 * 1024 - 2)]);
  for (const changes of [Array.from({ length: 10_000 }, () => small), [large, large]]) {
    const window = new ChunkWindow();
    expect([read(window, "7:7:", changes), read(window, "7:7:", [small])]).toEqual([ROWS, null]);
  }
});

test("only the latest transactions are awaited once there are more than 100,000 (IS4)", () => {
  const readAfter = (count: number, openId: number) => {
    const window = new ChunkWindow();
    window.observe(change(1, "c", null, null));
    for (let id = 1; id <= count; id++) window.observe(change(id, "c", null, null));
    return read(window, `1:200000:${openId}`);
  };
  expect([readAfter(100_000, 1), readAfter(100_001, 50_000), readAfter(100_001, 50_001)]).toEqual([null, ROWS, null]);
});

test("requests have their filters and count their rows, within 256 KiB (IS5)", () => {
  const captured = ["s.a", "s.b"].map((table, oid) => ({ oid, table }));
  const queued = (filter: string) => {
    const conditions = {
      "additional-conditions": [{ "data-collection": "s.b", filter }],
      "additional-condition": "all",
    };
    const data = { type: "INCREMENTAL", "data-collections": ["S.*"], "surrogate-key": "n", ...conditions };
    return afterSignal(progressOf(undefined), parseSignal("execute-snapshot", data)!, captured);
  };
  const cursor = { columns: ["n"], last: ["5"], end: ["9"] };
  expect(afterChunk(afterChunk(queued("x"), cursor, 2), cursor, 3).tables).toEqual([
    { ...captured[0], filter: "all", surrogateKey: "n", cursor, rows: 5 },
    { ...captured[1], filter: "x", surrogateKey: "n", cursor: null, rows: 0 },
  ]);
  const longest = "x".repeat(256 * 1024 + 1 - JSON.stringify(queued("x").tables).length);
  expect(queued(longest).tables).toHaveLength(2);
  expect(() => queued(`${longest}x`)).toThrow("262144");
});

test("the signal topic's offsets are stored without requests too (IS5)", () => {
  const progress = { tables: [], paused: false, kafka: { topic: "signals", offsets: [{ offset: 3 }] } };
  expect(progressOf(storedProgress(progress))).toEqual(progress);
  expect(afterSignal(progress, { type: "pause-snapshot" }, []).paused).toBe(false);
});

test("Debezium's watermarks are no signals, and data is optional (IS1)", () => {
  expect(["snapshot-window-open", "snapshot-window-close", "log"].map((type) => parseSignal(type, null))).toEqual([
    null,
    null,
    { type: "log", message: "" },
  ]);
});
