import { LiveTables, writerColumns } from "@vitrine/api";
import type { WriterReport } from "@vitrine/core";
import { expect, test } from "vitest";
import { WriterRows } from "./writer-rows.ts";

test("a steady writer's rates on two brokers add up while its partition's leader moves", () => {
  const tables = new LiveTables();
  const [oldLeader, newLeader] = [new WriterRows(tables, 1), new WriterRows(tables, 2)];
  const wrote = (seconds: number) =>
    seconds > 0 ? [{ id: 1, topic: "orders", clientId: "shop", records: seconds * 120 } as WriterReport] : [];
  const totals = Array.from({ length: 30 }, (_, second) => {
    oldLeader.second(second * 1_000, wrote(Math.min(second, 12)));
    newLeader.second(second * 1_000, wrote(second - 12));
    return [...tables.rows("writers")].reduce((sum, row) => sum + (writerColumns.get(row, "rate") ?? 0), 0);
  });
  expect(new Set(totals.slice(5))).toEqual(new Set([120]));
});
