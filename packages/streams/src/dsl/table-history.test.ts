import { expect, test } from "vitest";
import type { StoreHost } from "../core/state.ts";
import { int64String } from "../serdes/binary-string.ts";
import { serdes } from "../serdes/serdes.ts";
import { defineTimestampedKeyValueStore } from "../stores/definitions.ts";
import { delimited } from "../stores/key-ranges.ts";
import { MemoryStorage } from "../stores/memory-storage.ts";
import { type PlainRows, TableHistory } from "./table-history.ts";

test("SM7 a row that an earlier release stored as deleted is still deleted", () => {
  const storage = new MemoryStorage();
  const host: StoreHost = {
    topic: "changelog",
    cursor: { source: null, timestampMs: 0, headers: [] },
    cacheBudget: { maxBytes: 0, usedBytes: 0, cacheCount: 0 },
    table: (part) => storage.table("store", part),
    log: () => undefined,
  };
  const rows = defineTimestampedKeyValueStore("store", { key: serdes.string(), value: serdes.string() }).create(
    host,
  ).api;
  const row = { value: "new", timestampMs: 20 };
  rows.put("k", row);
  host.table("replaced-by-key").put(delimited("k") + int64String(20), "");
  host.table("replaced-by-time").put(`${int64String(20)}k`, "");
  const history = new TableHistory(rows as PlainRows, host);
  expect([history.get("k", 10), history.get("k", 20)]).toEqual([null, row]);
});
