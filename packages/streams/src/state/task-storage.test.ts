import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Database from "better-sqlite3";
import * as fc from "fast-check";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { StreamsError } from "../api/errors.ts";
import type { ByteTable, Row } from "../core/state.ts";
import { int32String } from "../serdes/binary-string.ts";
import { MemoryStorage } from "../stores/memory-storage.ts";
import { RowIterator } from "../stores/row-iterator.ts";
import { CorruptStateError } from "./database-errors.ts";
import { openForWriting } from "./database-format.ts";
import { deleteTaskDatabase, openTaskDatabase, TaskDatabase } from "./task-database.ts";

const directory = mkdtempSync(join(tmpdir(), "vitrine-task-storage-"));
afterAll(() => rmSync(directory, { recursive: true }));

let fileCount = 0;
const newPath = () => join(directory, `${fileCount++}.sqlite`);
const at = (offset: number) => [{ topic: "changelog", partition: 0, topicId: "id", offset, caughtUpMs: 1 }];
const all = (table: ByteTable) => [...new RowIterator(table, "", null)];

function open(path = newPath()): TaskDatabase {
  const database = openTaskDatabase(path);
  onTestFinished(() => database.close());
  return database;
}

function fill(table: ByteTable, from: number, count: number): void {
  for (let index = from; index < from + count; index++) table.put(int32String(index), "v".repeat(1000));
}

describe.each([
  ["MemoryStorage", () => new MemoryStorage()],
  ["TaskDatabase", () => open()],
])("%s", (_name, create) => {
  test("SS1 a table is a sorted map of any bytes", async () => {
    const storage = create();
    const bytes = fc.string({ unit: fc.constantFrom("\0", "1", "a", "\x7f", "\x80", "\xff"), maxLength: 3 });
    const step = fc.record({
      action: fc.constantFrom("put", "put", "put", "delete", "deleteRange", "scan", "count"),
      key: bytes,
      other: bytes,
      limit: fc.integer({ min: 1, max: 5 }),
      isReverse: fc.boolean(),
    });
    let run = 0;
    const property = fc.property(fc.array(step, { minLength: 60, maxLength: 60 }), (steps) => {
      const table = storage.table("store", String(run++));
      const model = new Map<string, string>();
      const between = (from: string, to: string | null): Row[] =>
        [...model].filter(([key]) => key >= from && (to === null || key < to)).toSorted(([a], [b]) => (a < b ? -1 : 1));
      for (const { action, key, other, limit, isReverse } of steps) {
        if (action === "put") {
          table.put(key, other, isReverse && model.has(key));
          model.set(key, other);
        } else if (action === "delete") {
          table.put(key, null);
          model.delete(key);
        } else if (action === "deleteRange") {
          table.deleteRange(key, other);
          for (const [deleted] of between(key, other)) model.delete(deleted);
        } else if (action === "scan") {
          const rows = between(key, other || null);
          const expected = (isReverse ? rows.toReversed() : rows).slice(0, limit);
          expect(table.scan(key, other || null, limit, isReverse)).toEqual(expected);
        } else expect(table.approximateCount()).toBe(model.size);
        expect(table.get(other)).toBe(model.get(other) ?? null);
      }
      expect(all(table)).toEqual(between("", null));
    });
    await fc.assert(property, { numRuns: 30 });
  });

  test("stores whose names differ in case have separate tables", () => {
    const storage = create();
    storage.table("a").put("key", "1");
    expect([storage.table("a"), storage.table("A"), storage.table("a", "part")].map(all)).toEqual([
      [["key", "1"]],
      [],
      [],
    ]);
  });

  test("SS2 a large table can be emptied while it is iterated", () => {
    const table = create().table("store");
    const keys = Array.from({ length: 3000 }, (_, index) => int32String(index));
    for (let index = 0; index < keys.length; index++) table.put(keys[(index * 7) % keys.length]!, "");
    table.deleteRange(keys[500]!, keys[1700]!);
    keys.splice(500, 1200);
    expect(all(table).map(([key]) => key)).toEqual(keys);
    const seen: string[] = [];
    for (const [key] of new RowIterator(table, "", null, true)) {
      seen.unshift(key);
      table.put(key, null);
    }
    expect(seen).toEqual(keys);
    expect(table.approximateCount()).toBe(0);
  });
});

describe("a task's file", () => {
  test("has only committed state and positions after a crash", () => {
    const database = open();
    database.table("store").put("key", "committed");
    database.commit(at(2 ** 40));
    database.table("store").put("key", "uncommitted");
    fill(database.table("store"), 0, 2000);
    const image = newPath();
    for (const suffix of ["", "-wal"]) copyFileSync(database.path + suffix, image + suffix);
    const recovered = open(image);
    expect(all(recovered.table("store"))).toEqual([["key", "committed"]]);
    expect(recovered.table("store").approximateCount()).toBe(1);
    expect(recovered.positions()).toEqual(at(2 ** 40));
  });

  test("hides uncommitted writes from queries, and rolls them back", () => {
    const database = open();
    const table = database.table("store");
    table.put("key", "1");
    database.commit(at(1));
    table.put("key", "2");
    table.put("other", "2");
    database.table("new").put("key", "2");
    expect(all(table)).toHaveLength(2);
    expect(all(database.committed().table("store"))).toEqual([["key", "1"]]);
    expect(all(database.committed().table("new"))).toEqual([]);
    database.rollback();
    expect([all(table), table.approximateCount(), all(database.table("new"))]).toEqual([[["key", "1"]], 1, []]);
    database.table("new").put("key", "3");
    database.commit([]);
    expect(database.committed().table("new").get("key")).toBe("3");
    database.close();
    expect(open(database.path).table("new").get("key")).toBe("3");
  });

  test("its size follows the state, not the number of commits", () => {
    const database = open(newPath());
    const emptyBytes = database.sizeBytes();
    for (let round = 0; round < 20; round++) {
      database.table("store").put("key", String(round));
      database.commit([]);
    }
    expect(database.sizeBytes()).toBe(emptyBytes);
    database.table("store").put("key", "x".repeat(100_000));
    database.commit([]);
    expect(database.sizeBytes()).toBeGreaterThan(100_000);
  });

  test("reuses the pages of deleted rows", () => {
    const path = newPath();
    const sizes = [0, 1, 2].map((round) => {
      const database = open(path);
      database.table("store").deleteRange("", "\xff");
      fill(database.table("store"), round * 500, 500);
      database.commit([]);
      database.close();
      return database.sizeBytes();
    });
    expect(sizes[2]).toBeLessThan(sizes[0]! * 1.2);
  });

  test.each<[string, (path: string) => void, RegExp]>([
    ["another kind of file", (path) => writeFileSync(path, "not a database ".repeat(100)), /is corrupt/],
    ["truncated", (path) => truncateSync(path, 3 * 8192), /is corrupt/],
    ["another program's", (path) => new Database(path).exec("PRAGMA application_id = 0").close(), /not a state file/],
    ["of a later format", (path) => new Database(path).exec("PRAGMA user_version = 2").close(), /has format 2/],
  ])("is rejected if it is %s", (_name, damage, message) => {
    const database = open();
    database.close();
    damage(database.path);
    expect(() => open(database.path)).toThrow(CorruptStateError);
    expect(() => open(database.path)).toThrow(message);
    deleteTaskDatabase(database.path);
    expect(open(database.path).positions()).toEqual([]);
  });

  test("is deleted on closing if a read found a damaged page", () => {
    const first = open();
    fill(first.table("store"), 0, 200);
    first.commit(at(200));
    first.close();
    writeFileSync(first.path, readFileSync(first.path).fill(0xee, 10 * 8192, 12 * 8192));
    const second = open(first.path);
    expect(() => all(second.table("store"))).toThrow(CorruptStateError);
    second.close();
    expect(existsSync(first.path)).toBe(false);
  });

  test("reports a full disk, and commits nothing of that transaction", () => {
    const path = newPath();
    const database = new TaskDatabase(path, openForWriting(path).exec("PRAGMA max_page_count = 20"));
    onTestFinished(() => database.close());
    const table = database.table("store");
    table.put("key", "1");
    database.commit(at(1));
    expect(() => fill(table, 0, 2000)).toThrow(/the disk is full/);
    expect(() => database.commit(at(2))).toThrow(StreamsError);
    database.rollback();
    expect([all(table), database.positions()]).toEqual([[["key", "1"]], at(1)]);
  });
});
