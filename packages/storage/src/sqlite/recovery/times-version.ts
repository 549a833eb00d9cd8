import type { Database } from "better-sqlite3";

/**
 * The `user_version` of a file in which every batch is indexed under its own timestamp. Earlier versions indexed a
 * batch whose header has no timestamp under that of the previous batch; timestamp-repair.ts repairs this.
 */
export const TIMES_VERSION = 1;

export function timesVersionOf(db: Database): number {
  return Number(db.pragma("user_version", { simple: true }));
}
