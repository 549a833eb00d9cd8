import { clientErrorColumns, LiveTables } from "@vitrine/api";
import type { ErrorCount } from "@vitrine/core";
import { expect, test } from "vitest";
import { ClientErrorRows } from "./client-error-rows.ts";

const errorCount = (serial: number, count: number): ErrorCount => ({
  serial,
  count,
  client_id: "shop",
  principal: "",
  host: "127.0.0.1",
  request: "Produce",
  error: "TOPIC_AUTHORIZATION_FAILED",
  category: "failure",
  resource_type: "topic",
  resource: "orders",
  message: "denied",
  last_ts: 9_000,
  series_ts: 4_000,
  repeats: 3,
});

test.each([
  [7, "7"],
  [0, "0"],
  [null, "gateway"],
])("sources with the same serial numbers have separate rows (broker %s)", (broker, prefix) => {
  const tables = new LiveTables();
  const rows = new ClientErrorRows();
  const sources = [
    ["kafka", [errorCount(1, 10), errorCount(2, 20)]],
    ["http", [errorCount(1, 30)]],
    ["connect", [errorCount(2, 40)]],
  ] as const;
  for (const [via, counts] of sources) rows.sources.set(via, () => counts);
  for (const [at, [removed]] of sources.entries()) {
    rows.second(tables, broker);
    const expected = sources.slice(at).flatMap(([via, counts]) =>
      counts.map((count) => {
        const id = `${prefix}/${via}/${count.serial}/topic/orders`;
        return [id, clientErrorColumns.row({ ...count, id, broker, via })] as const;
      }),
    );
    expect(tables.size("client_errors")).toBe(expected.length);
    expect(expected.map(([id]) => [id, tables.get("client_errors", id)])).toEqual(expected);
    rows.sources.delete(removed);
  }
});
