/** Which tables and columns are captured, masked and used as keys (IO56). */
import { PROGRESS_TABLE } from "../../jdbc/database.ts";
import { type ColumnMask, maskOf } from "./column-masks.ts";
import { keyColumnPatterns, listFilter, listMatcher } from "./name-lists.ts";
import type { TableName } from "../database/pgoutput.ts";
import type { PostgresSourceConfig } from "../settings.ts";

export interface CaptureRules {
  readonly isCaptured: (table: TableName) => boolean;
  readonly isInSnapshot: (table: TableName) => boolean;
  /** Throws if the lists select a partition differently from the partitioned table that stands for it. */
  readonly checkPartition: (partition: TableName, root: TableName) => void;
  /** The statement that replaces the snapshot's own, if any. */
  readonly snapshotSelect: (table: TableName) => string | undefined;
  /** Columns are named `schema.table.column`. */
  readonly isColumnIncluded: (column: string) => boolean;
  readonly masksOf: (column: string) => readonly ColumnMask[];
  /** The columns that `message.key.columns` names, in key order. */
  readonly customKey: (table: TableName, columns: readonly string[]) => readonly string[];
}

export const qualifiedName = ({ schema, name }: TableName): string => `${schema}.${name}`;

export function captureRules(config: PostgresSourceConfig): CaptureRules {
  const isSchema = listFilter(config["schema.include.list"], config["schema.exclude.list"]);
  const isTable = listFilter(config["table.include.list"], config["table.exclude.list"]);
  const isInSnapshot = listFilter(config["snapshot.include.collection.list"], "");
  const masks = [...config["column.mask.with.N.chars"]].map(([setting, columns]) => ({
    mask: maskOf(setting),
    matches: listMatcher(columns ?? ""),
  }));
  const keyColumns = keyColumnPatterns(config["message.key.columns"]).map(listMatcher);
  const selects = snapshotSelects(config);
  // A sink that copies every topic back to this database would follow its own progress forever.
  const isCaptured = (table: TableName) =>
    isSchema(table.schema) && isTable(qualifiedName(table)) && qualifiedName(table) !== PROGRESS_TABLE.join(".");
  const isListed = listMatcher(config["table.include.list"]);
  const isExcluded = listMatcher(config["table.exclude.list"]);
  return {
    isCaptured,
    checkPartition(partition, root) {
      const [name, rootName] = [qualifiedName(partition), qualifiedName(root)];
      const isMissed = isCaptured(partition) && isListed(name) && !isListed(rootName);
      if (isMissed || (isCaptured(root) && isExcluded(name)))
        throw new Error(
          `the table lists ${isMissed ? "include" : "exclude"} the partition ${name}, but it is captured only as part of ${rootName}; list that table instead, or use a new publication with publish.via.partition.root=false`,
        );
    },
    isInSnapshot: (table) => isInSnapshot(qualifiedName(table)),
    snapshotSelect: (table) => selects.get(qualifiedName(table).toLowerCase()),
    isColumnIncluded: listFilter(config["column.include.list"], config["column.exclude.list"]),
    masksOf: (column) => masks.filter(({ matches }) => matches(column)).map(({ mask }) => mask),
    customKey: (table, columns) => [
      ...new Set(keyColumns.flatMap((matches) => columns.filter((name) => matches(`${qualifiedName(table)}.${name}`)))),
    ],
  };
}

/** By table name in lower case, without quotes. Throws if the list of tables and the statements do not agree. */
export function snapshotSelects(config: PostgresSourceConfig): Map<string, string> {
  const list = "snapshot.select.statement.overrides";
  const plain = (table: string) => table.replaceAll('"', "").toLowerCase();
  const tables = config[list].map(plain);
  const selects = new Map<string, string>();
  for (const [setting, select] of config["snapshot.select.statement.overrides.SCHEMA.TABLE"]) {
    const table = setting.slice(list.length + 1);
    if (!tables.includes(plain(table))) throw new Error(`${setting} has no effect; add ${table} to ${list}`);
    if (select) selects.set(plain(table), select);
  }
  const missing = config[list].find((table) => !selects.has(plain(table)) || !table.includes("."));
  if (missing !== undefined)
    throw new Error(`${list} names ${missing}; name it as schema.table and give its statement in ${list}.SCHEMA.TABLE`);
  return selects;
}
