import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { INT, POLICY, RULES, catalog, column, ledgerOf, outcome, table } from "../../../test/cdc-facts.ts";
import { checksum, sentTables } from "./description.ts";
import { LedgerStore, descriptionPartition } from "./ledger-store.ts";
import { type Policy, withGap } from "./ledger.ts";
import { afterUpgrade, ledgerOfText, ledgerText } from "./stored-ledger.ts";

test("500 tables of 20 columns take less than 100 KB, and a ledger that is too large is not stored (CP18)", () => {
  const word = (seed: number, length: number) =>
    createHash("sha256").update(String(seed)).digest("hex").slice(0, length);
  const tables = (nameOf: (table: number, column: number) => string, count: number) =>
    Array.from({ length: count }, (_table, at) => {
      const columns = Array.from({ length: 20 }, (_column, n) => column(n + 1, nameOf(at, n), INT, String(9_000 + at)));
      return table({ oid: 20_000 + 7 * at, name: word(at, 12), columns });
    });
  const ledger = ledgerOf(...tables((at, n) => word((at * 7 + n * n) % 300, 10), 500));
  expect(ledgerText(ledger)!.length).toBeLessThan(100_000);
  expect(ledgerOfText(ledgerText(ledger), ledger.horizon)).toEqual(ledger);
  expect(ledgerText(ledgerOf(...tables((at, n) => word(at * 20 + n, 60), 700)))).toBeNull();
  expect(() => ledgerOfText("2:", "1")).toThrow(/format is unknown; remove that field/);
});

test("a large ledger leaves the offset only once its copy is stored, and returns when it changes (CP18)", () => {
  const main = { server: "shop" };
  const ledger = ledgerOf(...Array.from({ length: 400 }, (_, at) => table({ oid: at, name: checksum(at) })));
  const store = new LedgerStore(main, null, null);
  const inline = store.fieldsOf(ledger);
  expect(store.takeCopy()).toBeNull();
  store.committed({ sourcePartition: main, sourceOffset: inline });
  const copy = store.takeCopy()!;
  expect(store.fieldsOf(ledger)).toEqual(inline);
  store.committed(copy);
  const later = { ...ledger, horizon: "9" };
  const short = store.fieldsOf(later);
  expect(JSON.stringify(short).length).toBeLessThan(100);
  expect(new LedgerStore(main, short, copy.sourceOffset).initial).toEqual(later);
  expect(() => new LedgerStore(main, short, null)).toThrow(/is missing; remove description_checksum/);
  expect(store.fieldsOf(withGap(ledger, "of a failover", POLICY))).toHaveProperty("description");
  expect(store.takeCopy()).toBeNull();
});

test("offsets of earlier releases (CP19)", () => {
  const upgraded = (tables: string | null, policy: Partial<Policy> = {}, now = table()) => {
    const offset = { lsn: "0/1", change: 0, ...(tables !== null && { tables }) };
    return outcome(afterUpgrade(ledgerOf(now), offset, sentTables(catalog([now]), RULES), { ...POLICY, ...policy }));
  };
  const layout = checksum([
    [1, "id", "23/-1"],
    [2, "note", "1043/-1"],
  ]);
  const [lists, rereads] = [checksum([""]), { rereads: true }];
  expect([upgraded(null), upgraded(null, rereads)]).toEqual(["", "read"]);
  expect([upgraded(lists), upgraded("other")]).toEqual(["read", ""]);
  expect([upgraded(`${lists},100:${layout}`, rereads), upgraded(`${lists},100:x`, rereads)]).toEqual(["", "read"]);
  const withDroppedColumn = table({ columns: [...table().columns, column(3, null)] });
  expect(upgraded(`${lists},100:${layout}`, rereads, withDroppedColumn)).toBe("");
  expect(upgraded(null, {}, table({ hasRowSecurity: true }))).toBe("send");
});

test("a small ledger stays in the offset, and a damaged one is rejected (CP18)", () => {
  const [store, ledger] = [new LedgerStore({}, { lsn: "0/1" }, null), ledgerOf(table())];
  const sourceOffset = store.fieldsOf(ledger);
  store.committed({ sourcePartition: {}, sourceOffset });
  expect([store.initial, store.isCopyDue]).toEqual([null, false]);
  expect(new LedgerStore({}, { description: ledgerText(ledger) }, null).initial).toEqual({ ...ledger, horizon: "3" });
  expect(() => new LedgerStore({}, { description_checksum: "stale" }, sourceOffset)).toThrow("stale");
  expect(() => new LedgerStore({}, { description: 1 }, null)).toThrow("format");
});

test("a commit that is stale or out of turn does not move a ledger (CP18)", () => {
  const ledger = { ...ledgerOf(), retiredTables: Array.from({ length: 1_000 }, (_, at) => checksum(at)) };
  const store = new LedgerStore({}, null, null);
  const main = { sourcePartition: {}, sourceOffset: store.fieldsOf(ledger) };
  store.committed({ ...main, sourceOffset: { description: "earlier" } });
  store.committed({ ...main, sourcePartition: descriptionPartition({}) });
  expect([store.isCopyDue, store.fieldsOf(ledger)]).toEqual([false, main.sourceOffset]);
  store.committed(main);
  expect(store.takeCopy()!.sourcePartition).toEqual({ part: "description" });
  store.committed(main);
  expect([store.isCopyDue, store.fieldsOf(ledger)]).toEqual([false, main.sourceOffset]);
});
