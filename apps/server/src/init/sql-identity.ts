import { createHash } from "node:crypto";
import { tokenize } from "@vitrine/sql/language";

/** IN12. Identities are stored, so changing this function would repeat finished statements. */
export function sqlIdentity(sql: string): string {
  const words = tokenize(sql)
    .filter(({ kind, text }) => kind !== "end" && text !== ";")
    .map(({ kind, value }) => (kind === "string" || kind === "quoted" ? kind + JSON.stringify(value) : value));
  const text = words
    .join(" ")
    .replace(/^CREATE (?:OR REPLACE )?((?:SOURCE |MATERIALIZED )?\w+) (?:IF NOT EXISTS )?/, "$1 ");
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}
