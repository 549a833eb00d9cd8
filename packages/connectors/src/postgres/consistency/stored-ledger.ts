/** The ledger as text for the source offset, and what earlier releases stored in its place (CP18, CP19). */
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { Position } from "@vitrine/connect/plugin";
import { qualifiedName } from "../records/capture-rules.ts";
import { type SentTable, checksum } from "./description.ts";
import type { Difference } from "./differences.ts";
import { type Ledger, type Policy, withDifferences, withReads } from "./ledger.ts";

/** The offset must fit in one record of 1 MB, together with the progress of incremental snapshots. */
export const STORED_BYTES_MAX = 512 * 1024;
const INFLATED_BYTES_MAX = 64 * 1024 * 1024;
const FORMAT = "1:";

/** null: it is too large. The horizon is left out, because it changes with every check. */
export function ledgerText({ horizon: _horizon, ...ledger }: Ledger): string | null {
  const json = Buffer.from(JSON.stringify(ledger));
  const text = FORMAT + deflateRawSync(json).toString("base64");
  return text.length > STORED_BYTES_MAX || json.length > INFLATED_BYTES_MAX ? null : text;
}

export function ledgerOfText(text: unknown, horizon: string): Ledger {
  try {
    if (typeof text !== "string" || !text.startsWith(FORMAT)) throw new Error("its format is unknown");
    const json = inflateRawSync(Buffer.from(text.slice(FORMAT.length), "base64"), {
      maxOutputLength: INFLATED_BYTES_MAX,
    });
    return { ...(JSON.parse(json.toString()) as Ledger), horizon };
  } catch (error) {
    const fix = "remove that field from the offset, or reset the connector's offsets";
    throw new Error(`the description in the stored offset cannot be read: ${(error as Error).message}; ${fix}`, {
      cause: error,
    });
  }
}

/**
 * Completes a new ledger for an offset without a description. Its field `tables`, if any, is
 * `LISTS,OID:COLUMNS,…` with checksums, and has the tables that were read.
 */
export function afterUpgrade(
  ledger: Ledger,
  offset: Position | null,
  tables: readonly SentTable[],
  policy: Policy,
): Ledger {
  const stored = offset?.["tables"];
  const [lists, ...items] = typeof stored === "string" ? stored.split(",") : [];
  const layouts = new Map(items.map((item) => [Number(item.split(":")[0]), item.split(":")[1]]));
  const isUnread = (table: SentTable) => {
    const layout = layouts.get(table.oid);
    if (layout !== undefined) return policy.rereads && layout !== layoutOf(table);
    return lists === undefined ? policy.rereads : lists === ledger.lists;
  };
  const hidden: Difference = {
    effect: "outdated",
    reason: "row-level security may have hidden rows from its snapshot",
  };
  const secured = tables.filter((table) => table.hasRowSecurity && policy.wantsRows(table));
  const unread = withReads(ledger, new Set(tables.filter(isUnread).map(({ oid }) => oid)), true);
  return withDifferences(unread, new Map(secured.map((table) => [qualifiedName(table), [hidden]])), policy);
}

function layoutOf({ columns }: SentTable): string {
  const live = columns.filter(({ name }) => name !== null);
  return checksum(live.map(({ number, name, type, modifier }) => [number, name, `${type}/${modifier}`]));
}
